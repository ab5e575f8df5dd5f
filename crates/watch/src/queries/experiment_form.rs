//! Finds every invalid field in an experiment's form.
//!
//! The parser stops at its first error, which can be far from the field that caused it. So this starts from the script
//! behind the form, and adds the form's values one at a time.

use crate::base::reports::Experiment;
use terrarium_model::experiment::{Field, FormCheck};
use terrarium_sim::explore::experiment::{plan, read};

pub fn check_experiment_form(draft: &Experiment) -> FormCheck {
    if let Ok(experiment) = plan(&draft.to_script()) {
        return FormCheck { experiment, errors: Vec::new() };
    }
    let original = match read(&draft.script) {
        Ok(original) => original,
        Err(error) => return FormCheck { experiment: draft.clone(), errors: vec![(Field::Script, error.message)] },
    };
    let changed =
        (0..draft.parameters.len()).filter(|index| original.parameters.get(*index) != draft.parameters.get(*index));
    let mut rejected: Vec<Field> =
        changed.map(Field::Parameter).chain((0..draft.vary.len()).map(Field::Varied)).chain([Field::Seeds]).collect();
    let mut valid = original.clone();
    // One value can make another one valid, so repeat until nothing more is accepted.
    loop {
        let (tried, mut errors) = (rejected.clone(), Vec::new());
        for field in &tried {
            let others: Vec<Field> = rejected.iter().copied().filter(|other| other != field).collect();
            match plan(&without_fields(draft, &others, &original).to_script()) {
                Ok(experiment) => {
                    valid = experiment;
                    rejected = others;
                }
                Err(error) => errors.push((*field, error.message)),
            }
        }
        if rejected == tried {
            return FormCheck { experiment: read(&draft.to_script()).unwrap_or(valid), errors };
        }
    }
}

/// Returns the draft without the user's values for these fields, which are in the form's order.
fn without_fields(draft: &Experiment, fields: &[Field], original: &Experiment) -> Experiment {
    let mut draft = draft.clone();
    for field in fields.iter().rev() {
        match *field {
            Field::Parameter(index) => draft.parameters[index].clone_from(&original.parameters[index]),
            Field::Varied(index) => {
                draft.vary.remove(index);
            }
            Field::Seeds => draft.seeds = 1,
            Field::Script => {}
        }
    }
    draft
}

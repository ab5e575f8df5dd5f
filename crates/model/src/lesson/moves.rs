//! How a challenge's prepared moves relate to what a learner does on the stage.

use super::ResolvedTask;

/// The time that passes after an action on the stage, so that it has an effect.
const AFTER_ACTION: &str = "run 5s";

/// Returns whether each `offer` line of a lesson file has `--always`. The others are hints.
pub fn always_offered(file: &str) -> Vec<bool> {
    file.lines().filter_map(|line| line.strip_prefix("offer ")).map(|rest| rest.starts_with("--always ")).collect()
}

/// Returns the commands for an action on the stage. If a prepared move does only that, it knows how long to wait.
pub fn stage_move(task: &ResolvedTask, line: &str) -> String {
    let waits = |(_, commands): &(String, String)| {
        let (first, rest) = commands.split_once('\n')?;
        let is_same = first == line || [first, line].iter().all(|it| it.starts_with("clone "));
        (is_same && rest.lines().all(|it| it.starts_with("run "))).then(|| rest.to_owned())
    };
    format!("{line}\n{}", task.offers.iter().find_map(waits).as_deref().unwrap_or(AFTER_ACTION))
}

/// Returns whether any prepared move changes a setting, whether or not that helps.
pub fn changes_setting(task: &ResolvedTask, name: &str) -> bool {
    let lines = task.offers.iter().flat_map(|(_, commands)| commands.lines());
    let changes =
        lines.filter(|line| line.starts_with("restart ") || line.contains("--add-config") && !name.starts_with('-'));
    changes
        .flat_map(|line| line.split([' ', '=', ',', '"']))
        .any(|word| word == name || (word, name) == ("--group", "group.id"))
}

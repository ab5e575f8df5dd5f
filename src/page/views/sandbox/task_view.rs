//! A module's open task. It downloads the task's file, and then opens its cluster with the sandbox's controls.

use super::{SandboxView, Source};
use crate::browser::files::course_file;
use crate::widgets::notices::reload_button;
use crate::widgets::shell::ViewProps;
use terrarium_model::open_task::OpenTask;
use terrarium_model::route::View;
use yew::prelude::*;

#[function_component(TaskView)]
pub(crate) fn task_view(page: &ViewProps) -> Html {
    let View::Task(module) = page.route.view else { unreachable!("the route is a task's") };
    let file = use_state(|| None);
    let loaded = file.setter();
    use_effect_with((), move |()| course_file(&format!("module-{module}.task"), move |text| loaded.set(Some(text))));
    match &*file {
        None => Html::default(),
        Some(Ok(text)) if OpenTask::read(text).is_some() => {
            html! { <SandboxView page={page.clone()} source={Source::Task(module, text.as_str().into())} /> }
        }
        Some(_) => html! {
            <div class="course"><main class="startup-failure" role="alert">
                <h1>{ "Cannot download this task" }</h1>{ reload_button("btn line") }
            </main></div>
        },
    }
}

//! Downloads an open task or an error's scenario, and then opens its cluster with the sandbox's controls.

use super::{SandboxView, Source};
use crate::browser::files::fetch_static_file;
use crate::widgets::notices::download_failure;
use crate::widgets::shell::ViewProps;
use terrarium_errors::is_scenario;
use terrarium_model::open_task::OpenTask;
use terrarium_model::route::View;
use yew::prelude::*;

#[function_component(DownloadedCluster)]
pub(crate) fn downloaded_cluster(page: &ViewProps) -> Html {
    let (path, description) = match &page.route.view {
        View::Task(module) => (format!("lessons/module-{module}.task"), "this task"),
        View::Cause(name) => (format!("errors/{name}.terra"), "this scenario"),
        _ => unreachable!("the route is a task's or a cause's"),
    };
    let file = use_state(|| None);
    let loaded = file.setter();
    use_effect_with((), move |()| fetch_static_file(&path, move |text| loaded.set(Some(text))));
    let source = match (&*file, &page.route.view) {
        (None, _) => return Html::default(),
        (Some(Ok(text)), View::Task(module)) if OpenTask::parse(text).is_some() => {
            Source::Task(*module, text.as_str().into())
        }
        (Some(Ok(text)), View::Cause(name)) if is_scenario(text) => Source::Cause(name.clone(), text.as_str().into()),
        _ => return html! { <div class="course"><main>{ download_failure(description) }</main></div> },
    };
    html! { <SandboxView page={page.clone()} {source} /> }
}

//! The Applications tab: each application's topology, and which process runs each task.

use crate::base::reports::{ProcessReport, TaskHealth, TaskReport};
use crate::widgets::cluster::{Cluster, Sender};
use crate::widgets::stage::selection::SelectAction;
use terrarium_model::scene::Scene;
use terrarium_model::stage::Selection;
use yew::prelude::*;

pub(crate) fn applications(cluster: &Cluster) -> Html {
    html! {
        <div class="groups applications">
            { cluster.session.with_player(|player| application_sections(&cluster.sender, player.scene())) }
        </div>
    }
}

fn application_sections(sender: &Sender, scene: &Scene) -> Html {
    let topology_line = |line: &String| html! { <li>{ line }</li> };
    let process = |(host, report): &(u32, &ProcessReport)| process(sender, scene, *host, report);
    let sections = scene.applications().into_iter().map(|view| {
        html! {
            <section key={view.name.to_string()}>
                <h3>{ view.name.to_string() }{ " " }<span class="q">{ view.kind.name() }</span></h3>
                <ul class="topology mono" aria-label="Topology">{ for view.topology().iter().map(topology_line) }</ul>
                <table class="grid">
                    <thead>
                        <tr>
                            <th scope="col">{ "Process" }</th>
                            <th scope="col">{ "Task" }</th>
                            <th scope="col">{ "State" }</th>
                            <th scope="col">{ "Detail" }</th>
                        </tr>
                    </thead>
                    { for view.processes.iter().map(process) }
                </table>
            </section>
        }
    });
    sections.collect()
}

fn process(sender: &Sender, scene: &Scene, host: u32, report: &ProcessReport) -> Html {
    let inspect = sender.callback(move |_| SelectAction::Inspect(Selection::Client(host)));
    let task = |task: &TaskReport| {
        html! {
            <tr>
                <td class="mono">{ &task.label }</td>
                <td class={health_class(task.health)}>{ &task.state }</td>
                <td>{ &task.detail }</td>
            </tr>
        }
    };
    let details: Vec<String> = report.details.iter().map(|(name, value)| format!("{name}: {value}")).collect();
    html! {
        <tbody key={host}>
            <tr>
                <th scope="rowgroup" rowspan={(report.tasks.len() + 1).to_string()}>
                    <button class="link" onclick={inspect}>{ scene.host_name(host).to_string() }</button>
                </th>
                <td></td>
                <td class={health_class(report.health)}>{ &report.state }</td>
                <td class="q">{ details.join(" · ") }</td>
            </tr>
            { for report.tasks.iter().map(task) }
        </tbody>
    }
}

fn health_class(health: TaskHealth) -> &'static str {
    match health {
        TaskHealth::Working => "",
        TaskHealth::Idle => "q",
        TaskHealth::Waiting => "waiting",
        TaskHealth::Failed => "failed",
    }
}

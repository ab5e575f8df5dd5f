//! The dialog that exports the session as Docker files or as a test.

use super::Step;
use crate::browser::download;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::dialog;
use terrarium_model::link::{File, Format};
use yew::prelude::*;

pub(super) fn dialog(format: Format, cluster: &Cluster) -> Html {
    let choice = |other: Format| {
        let choose = cluster.sender.callback(move |_: MouseEvent| Action::Step(Step::Export(other)));
        html! { <button aria-pressed={(other == format).to_string()} onclick={choose}>{ other.name() }</button> }
    };
    let description = match format {
        Format::Docker => "The same cluster on Apache’s Docker image, with everything you did as real Kafka commands.",
        _ => {
            "A test that starts this cluster on your machine and puts your application through the same \
             faults. It needs the terrarium command."
        }
    };
    let files = cluster.session.exported_files(format);
    let body = html! {
        <div class="inquiry wide exported">
            <div class="seg" role="group" aria-label="Export as">{ for Format::ALL.map(choice) }</div>
            <p>{ description }{ " Save both files in the same folder, and run " }<code>{ format.command() }</code></p>
            { match &files {
                Some(files) => html! { { for files.iter().map(file_section) } },
                None => html! { <p class="q" role="status">{ "Replaying the session…" }</p> },
            } }
        </div>
    };
    let close = cluster.sender.callback(|_: MouseEvent| Action::Close);
    let buttons = html! { <button class="btn line first" onclick={close}>{ "Close" }</button> };
    dialog::frame("Export as code", cluster.sender.callback(|()| Action::Close), body, buttons)
}

fn file_section(file: &File) -> Html {
    let File { name, text } = file.clone();
    let save = Callback::from(move |_: MouseEvent| download::save_bytes(&name, text.as_bytes()));
    html! {
        <section key={file.name.clone()}>
            <h3>{ &file.name }</h3>
            <button class="btn line" aria-label={format!("Save {}", file.name)} onclick={save}>{ "Save" }</button>
            <pre tabindex="0" role="region" aria-label={file.name.clone()}>{ &file.text }</pre>
        </section>
    }
}

//! The steps for connecting an application, which are shown until the first client arrives.

use super::{Connection, Live, LiveMsg, click_callback, toggle};
use crate::browser::url::manual;
use crate::widgets::text::plain_prose;
use yew::prelude::*;

/// How to connect in each language. `SERVER` stands for the first broker's address.
const EXAMPLES: [(&str, &str); 4] = [
    ("Java", "bootstrap.servers=SERVER\nclient.id=checkout-api"),
    ("Python", "Producer({\n  \"bootstrap.servers\": \"SERVER\",\n  \"client.id\": \"checkout-api\",\n})"),
    ("Node.js", "new Kafka({\n  brokers: [\"SERVER\"],\n  clientId: \"checkout-api\",\n})"),
    ("CLI", "kcat -b SERVER -P -t orders \\\n  -X client.id=checkout-api"),
];

impl Live {
    pub(super) fn connection_steps(&self, ctx: &Context<Self>) -> Html {
        let addresses = &self.player.addresses;
        let server = addresses.bootstrap.split(',').find(|it| !it.is_empty()).unwrap_or("127.0.0.1:9092");
        let language = |(n, (name, _)): (usize, &(&str, &str))| {
            toggle(name, n == self.language, click_callback(ctx, LiveMsg::Language(n)))
        };
        let link = |anchor: &str, label: &'static str| {
            let href = manual().map(|index| index.replace("index.html", "guides/live-view.html") + anchor);
            html! { if let Some(href) = href { <a class="link" {href} target="_blank">{ label }</a> } }
        };
        let start = html! {
            <>
                { self.copyable(ctx, "", "terrarium gateway --open") }
                { link("#installing", "Installing the terrarium command") }
            </>
        };
        let client_setup = html! {
            <>
                <div class="languages">{ for EXAMPLES.iter().enumerate().map(language) }</div>
                { self.copyable(ctx, "", &EXAMPLES[self.language].1.replace("SERVER", server)) }
                { note("The `client.id` becomes its label on the stage.") }
                { for addresses.services.iter().map(|(name, url)| self.copyable(ctx, name, url)) }
            </>
        };
        html! {
            <aside class="live-steps" aria-label="How to connect" tabindex="0">
                <h1>{ "Connect your application" }</h1>
                { note("The gateway speaks the Kafka protocol on your machine, so any client library can use it.") }
                <ol>
                    { step("Start the local cluster", self.connection == Connection::Open, start) }
                    { step("Point your client at it", false, client_setup) }
                    { step("Crash a broker", false, note("Click one, and watch your client recover.")) }
                </ol>
                { note("The cluster has no TLS, and it keeps everything in memory.") }
                { link("#connecting-from-docker", "Connecting from Docker") }
            </aside>
        }
    }
}

fn step(title: &'static str, is_done: bool, body: Html) -> Html {
    html! {
        <li class={is_done.then_some("checked")}>
            <h2>{ title }<span class="vh">{ is_done.then_some(" (done)") }</span></h2>
            { body }
        </li>
    }
}

pub(super) fn note(text: &str) -> Html {
    html! { <p class="live-note">{ plain_prose(text) }</p> }
}

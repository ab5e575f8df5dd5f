//! The sandbox: the view with everything that can be done to a cluster. Its parts serve other views too.

use super::{caption, laws, tools};
use crate::app::held::Part;
use crate::app::{App, topbar};
use crate::panels::{bottom, details};
use crate::{stage, terminal};
use terrarium_model::address::View;
use terrarium_model::scenarios::Scenario;
use yew::prelude::*;

/// The sandbox.
pub(crate) fn sandbox(app: &App, ctx: &Context<App>) -> Html {
    let address = &app.address;
    let terminal = terminal::place(app).map(|place| format!("term-{}", place.word()));
    let class = classes!("frame", address.embed.then_some("embedded"), terminal);
    html! {
        <div {class}>
            { app.part(Part::Top, || html! { <>{ topbar::topbar(app, ctx) }{ tools::tools(app, ctx) }</> }) }
            <main class="center">
                <div class="upper">{ app.part(Part::Stage, || html! { <>{ missing(app) }{ stage_and_around(app, ctx) }</> }) }</div>
                { app.part(Part::Bottom, || bottom::bottom(app, ctx)) }
            </main>
            <aside class="insp" aria-label="Inspector" tabindex="0">
                { app.part(Part::Inspector, || details::details(app, ctx)) }
            </aside>
            { app.part(Part::Terminal, || terminal::terminal(app, ctx)) }
        </div>
    }
}

/// The stage with what stands above and below it: the story, what a tool waits for, the laws.
pub(crate) fn stage_and_around(app: &App, ctx: &Context<App>) -> Html {
    html! {
        <>
            { app.news(ctx) }
            { caption::caption(app, ctx) }
            { bottom::segments(app, ctx) }
            { stage::stage(app, ctx) }
            { tools::hint(app) }
            { laws::laws(app, ctx) }
        </>
    }
}

/// What the address asks for and this version does not have.
fn missing(app: &App) -> Html {
    let missing = match (&app.address.view, &app.address.scenario) {
        (View::Make(_), _) => "such lesson".to_owned(),
        (View::Lesson(id), _) => format!("lesson {id}"),
        (_, Some(name)) if Scenario::named(name).is_none() => format!("scenario {name}"),
        _ => return Html::default(),
    };
    html! { <p class="notice" role="status">{ format!("This version has no {missing}. Here is the sandbox.") }</p> }
}

//! The sandbox: the view with all the controls for a cluster. The code lab reuses its middle column.

use super::{caption, guarantees, suggestions, tools};
use crate::app::held::Part;
use crate::app::panels::Panel;
use crate::app::{App, Msg, topbar};
use crate::browser::icons::icon;
use crate::course::playlist;
use crate::widgets::panels::{bottom, details};
use crate::widgets::stage;
use crate::widgets::terminal;
use terrarium_model::address::View;
use terrarium_model::scenarios::Scenario;
use yew::prelude::*;

pub(crate) fn sandbox(app: &App, ctx: &Context<App>) -> Html {
    let has_inspector = app.panels.inspector && app.has_room_for_inspector();
    let class = classes!(
        frame_classes(app),
        app.address.embed.then_some("embedded"),
        (!app.panels.toolbox).then_some("no-tools"),
        (!has_inspector).then_some("no-inspector"),
    );
    // The empty element keeps the toolbox's cell of the grid.
    let toolbox = || {
        if app.panels.toolbox {
            tools::tools(app, ctx)
        } else {
            html! { <div class="tools"></div> }
        }
    };
    let close = ctx.link().callback(|_| Msg::Panel(Panel::Inspector, false));
    html! {
        <div key="sandbox" {class}>
            { app.part(Part::Top, || html! { <>{ topbar::topbar(app, ctx) }{ toolbox() }</> }) }
            { center(app, ctx) }
            if has_inspector {
                <aside class="insp" aria-label="Inspector" tabindex="0">
                    <button class="tbtn close" onclick={close} aria-label="Close the inspector">{ icon("x", 14) }</button>
                    { app.part(Part::Inspector, || details::details(app, ctx)) }
                </aside>
            }
            { app.part(Part::Terminal, || terminal::terminal(app, ctx)) }
        </div>
    }
}

/// The classes that lay out the drawer and the terminal.
pub(crate) fn frame_classes(app: &App) -> Classes {
    let terminal = terminal::place(app).map(|place| format!("term-{}", place.word()));
    classes!("frame", app.has_drawer().then_some("with-drawer"), terminal)
}

/// The caption, the stage, and the play bar or the drawer.
pub(crate) fn center(app: &App, ctx: &Context<App>) -> Html {
    let upper = || {
        html! {
            <>
                { missing(app, ctx) }
                { app.news(ctx) }
                { caption::caption(app, ctx) }
                { stage::stage(app, ctx) }
                if app.address.view == View::Sandbox { { suggestions::greeting(app, ctx) } }
                { tools::hint(app) }
                if app.has_drawer() || app.address.embed { { guarantees::strip(app, ctx) } }
            </>
        }
    };
    html! {
        <main class="center">
            <div class="upper">{ app.part(Part::Stage, upper) }</div>
            { app.part(Part::Bottom, || bottom::bottom(app, ctx)) }
        </main>
    }
}

/// Renders a playlist's bar, or a notice if the URL names a lesson or scenario that doesn't exist.
fn missing(app: &App, ctx: &Context<App>) -> Html {
    let missing = match (&app.address.view, &app.address.scenario) {
        (view, _) if playlist::scenario(view).is_some() => return playlist::bar(app, ctx),
        (View::Make(_), _) => "that lesson".to_owned(),
        (View::Lesson(id), _) => format!("lesson {id}"),
        (_, Some(name)) if Scenario::named(name).is_none() => format!("scenario {name}"),
        _ => return Html::default(),
    };
    html! { <p class="notice" role="status">{ format!("Couldn’t find {missing}, so here’s the sandbox instead.") }</p> }
}

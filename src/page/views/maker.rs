//! The lesson maker: a form that edits a lesson's source, next to the stage that runs it.

mod editor;
mod fields;
mod form;
mod guided;

use crate::session::Session;
use crate::store::custom_lessons;
use crate::widgets::cluster::parts::Part;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::rail::{Rail, Tool};
use crate::widgets::shell::{ShellAction, ViewProps};
use editor::{Maker, MakerAction, MakerTab, field_id};
use terrarium_model::lesson::Step;
use terrarium_model::route::{Dialog, View};
use yew::prelude::*;

pub(crate) enum Msg {
    Cluster(Action),
    Make(MakerAction),
}

pub(crate) struct MakerView {
    cluster: Cluster,
    maker: Maker,
}

impl Component for MakerView {
    type Message = Msg;
    type Properties = ViewProps;

    fn create(ctx: &Context<Self>) -> Self {
        let View::Make(name) = &ctx.props().route.view else { unreachable!("the route is a draft's") };
        let mut cluster = Cluster::new(Session::for_lessons(), ctx.props(), ctx.link().callback(Msg::Cluster));
        // Nothing is hidden from the author.
        cluster.lesson.step = Step::Why;
        cluster.shell.inboxes.maker.connect(ctx.link().callback(|text| Msg::Make(MakerAction::ReplaceCommands(text))));
        Self { maker: Maker::open(name, &cluster.session), cluster }
    }

    fn changed(&mut self, ctx: &Context<Self>, _: &ViewProps) -> bool {
        self.cluster.changed(ctx.props());
        true
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        let has_changed = match msg {
            Msg::Cluster(action) => {
                if matches!(action, Action::Open(_) | Action::Detour) {
                    self.maker.run_now(&self.cluster.session);
                }
                self.cluster.update(action)
            }
            Msg::Make(action) => {
                let (is_replaced, changes) =
                    (matches!(action, MakerAction::ReplaceCommands(_)), self.maker.undo_stack.len());
                if matches!(action, MakerAction::Export) && !custom_lessons::has_passed(&self.maker.draft.text()) {
                    let warning = "Exported. This lesson hasn’t passed its check, so it may not work for students.";
                    let check = ctx.link().callback(|()| Msg::Make(MakerAction::Check));
                    self.cluster.shell.notify(warning.into(), "Check it", check);
                }
                let link = ctx.link().clone();
                self.maker
                    .update(action, &self.cluster.session, move || link.send_message(Msg::Make(MakerAction::Run)));
                match self.maker.undo_stack.len() != changes {
                    true if is_replaced => {
                        let undo = ctx.link().callback(|()| Msg::Make(MakerAction::Undo));
                        self.cluster.shell.notify("The lesson now has the detour’s commands.".into(), "Undo", undo);
                    }
                    // That notice's button would undo this change instead.
                    true => self.cluster.shell.send(ShellAction::Dismiss),
                    false => {}
                }
                self.cluster.parts.invalidate_all();
                true
            }
        };
        self.cluster.commit();
        has_changed
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        self.cluster
            .view(|| html! { <>{ form::maker(self, ctx) }{ self.cluster.part(Part::Rail, || self.rail(ctx)) }</> })
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        self.cluster.rendered();
        self.maker.after_render();
    }
}

impl MakerView {
    fn rail(&self, ctx: &Context<Self>) -> Html {
        let action_callback = |action: MakerAction| ctx.link().callback(move |()| Msg::Make(action.clone()));
        let mut tools = vec![
            Tool::new("undo", "Undo", "Undo the last change", action_callback(MakerAction::Undo))
                .enabled(!self.maker.undo_stack.is_empty()),
            Tool::new("redo", "Redo", "Redo the change", action_callback(MakerAction::Redo))
                .enabled(!self.maker.redo_stack.is_empty()),
        ];
        tools.extend(self.cluster.detour_tool());
        let share = self.cluster.sender.callback(|()| Action::Open(Dialog::Share));
        let footer = vec![
            Tool::share("Share a link to this lesson", share),
            Tool::new("down", "Export", "Save the lesson as a file", action_callback(MakerAction::Export)),
        ];
        html! { <Rail shell={self.cluster.shell.clone()} detail={self.cluster.preferences.detail} {tools} {footer} /> }
    }
}

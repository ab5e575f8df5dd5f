//! The rail: a view's own tools, always labeled. On a phone, it's a sheet that the Tools button opens.

use super::shell::Shell;
use crate::browser::dom::{self, KeyOrder};
use crate::browser::icons::icon;
use crate::store::preferences::Preference;
use terrarium_model::picture::Detail;
use terrarium_model::route::View;
use yew::prelude::*;

const DETAIL_LABEL: &str = "Detail";
const LEVELS: [(Detail, &str, &str); 3] = [
    (Detail::Simple, "Simple", "Names, roles, and records"),
    (Detail::Standard, "Standard", "Adds offsets, the ISR, and lag"),
    (Detail::Expert, "Expert", "Adds every request"),
];

/// A button in the rail or in a menu.
#[derive(Clone, PartialEq)]
pub(crate) struct Tool {
    icon: &'static str,
    label: &'static str,
    description: &'static str,
    on_click: Callback<()>,
    /// Whether a toggle is on.
    pressed: Option<bool>,
    is_enabled: bool,
    /// The choices in the button's menu, if it opens one.
    menu: Vec<Self>,
}

impl Tool {
    pub(crate) fn new(
        icon: &'static str,
        label: &'static str,
        description: &'static str,
        on_click: Callback<()>,
    ) -> Self {
        Self { icon, label, description, on_click, pressed: None, is_enabled: true, menu: Vec::new() }
    }

    /// A button that opens a menu of other tools.
    pub(crate) fn menu(icon: &'static str, label: &'static str, description: &'static str, menu: Vec<Self>) -> Self {
        Self { menu, ..Self::new(icon, label, description, Callback::noop()) }
    }

    pub(crate) fn pressed(self, pressed: bool) -> Self {
        Self { pressed: Some(pressed), ..self }
    }

    pub(crate) fn enabled(self, is_enabled: bool) -> Self {
        Self { is_enabled, ..self }
    }

    pub(crate) fn share(description: &'static str, on_click: Callback<()>) -> Self {
        Self::new("share", "Share", description, on_click)
    }

    pub(crate) fn present(on_click: Callback<()>) -> Self {
        Self::new("screen", "Present", "Start presenter mode (F)", on_click)
    }

    /// The menu with the code lab and the live view.
    pub(crate) fn your_app(shell: &Shell) -> Self {
        let menu = vec![
            Self::new(
                "code",
                "Code lab",
                "Run KafkaJS code here, in your browser.",
                shell.visit_callback(View::Lab(String::new())),
            ),
            Self::new(
                "plug",
                "Live",
                "Connect your own app, in any language.",
                shell.visit_callback(View::Live(String::new())),
            ),
        ];
        Self::menu("code", "Your app", "Code lab and Live", menu)
    }

    fn detail(shell: &Shell, current: Detail) -> Self {
        let level = |(detail, label, description)| {
            Self::new("check", label, description, shell.preference_callback(Preference::Detail(detail)))
                .pressed(detail == current)
        };
        Self::menu("layers", DETAIL_LABEL, "Level of detail", LEVELS.map(level).into())
    }

    /// Renders the button. `close` closes the menu that it's in.
    pub(crate) fn button(&self, close: &Callback<()>) -> Html {
        let (on_click, close) = (self.on_click.clone(), close.clone());
        let onclick = move |_| {
            close.emit(());
            on_click.emit(());
        };
        self.button_with(onclick.into(), None)
    }

    fn button_with(&self, onclick: Callback<MouseEvent>, expanded: Option<bool>) -> Html {
        let state = |state: Option<bool>| state.map(|state| state.to_string());
        html! {
            <button class="item" {onclick} title={self.description} disabled={!self.is_enabled}
                aria-pressed={state(self.pressed)} aria-expanded={state(expanded)}>
                { icon(self.icon, 20) }<b>{ self.label }</b><small>{ self.description }</small>
            </button>
        }
    }
}

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    pub(crate) shell: Shell,
    /// The level of detail, if the view has a stage.
    #[prop_or_default]
    pub(crate) detail: Option<Detail>,
    /// The sheet's heading.
    #[prop_or_else(|| "Tools".into())]
    pub(crate) heading: Html,
    #[prop_or_default]
    pub(crate) tools: Vec<Tool>,
    /// The tools that show the view to other people.
    #[prop_or_default]
    pub(crate) footer: Vec<Tool>,
    /// A phone's stage has no room for the legend's button, so the sheet has the legend.
    #[prop_or_default]
    pub(crate) legend: Option<Html>,
}

#[function_component(Rail)]
pub(crate) fn rail(props: &Props) -> Html {
    let is_sheet_open = use_state_eq(|| false);
    let open_menu = use_state_eq(|| None::<&'static str>);
    let (set_sheet, set_menu) = (is_sheet_open.setter(), open_menu.setter());
    let close = Callback::from(move |()| {
        set_sheet.set(false);
        set_menu.set(None);
    });
    let set_sheet = is_sheet_open.setter();
    props.shell.inboxes.rail.connect(Callback::from(move |()| set_sheet.set(true)));
    let backdrop = use_popup(*is_sheet_open || open_menu.is_some(), ".rail.open .item", close.clone());

    let entry = |tool: &Tool| {
        if tool.menu.is_empty() {
            return tool.button(&close);
        }
        let (label, set_menu) = (tool.label, open_menu.setter());
        let is_open = *open_menu == Some(label);
        // The sheet has room to show the levels side by side.
        let is_levels = label == DETAIL_LABEL;
        html! {
            <div class={classes!("with-menu", is_levels.then_some("levels"))}>
                { tool.button_with(Callback::from(move |_| set_menu.set((!is_open).then_some(label))), Some(is_open)) }
                if is_open || *is_sheet_open && is_levels {
                    <div class="popup" role="group" aria-label={tool.description}>
                        { for tool.menu.iter().map(|choice| choice.button(&close)) }
                    </div>
                }
            </div>
        }
    };
    // Without keys, a tool that appears would replace the buttons around it, and a click in progress would be lost.
    let tools: Html = props.tools.iter().map(|tool| html! { <key={tool.label}>{ entry(tool) }</> }).collect();
    html! {
        <>
            { backdrop }
            <aside class={classes!("rail", is_sheet_open.then_some("open"))} aria-label="Tools">
                if *is_sheet_open {
                    <header>
                        <h2>{ props.heading.clone() }</h2>
                        <button class="btn" onclick={close.reform(drop)}>{ "Close" }</button>
                    </header>
                }
                { tools }
                { props.detail.map(|detail| entry(&Tool::detail(&props.shell, detail))) }
                if !props.footer.is_empty() { <footer>{ for props.footer.iter().map(entry) }</footer> }
                if let Some(legend) = props.legend.clone().filter(|_| *is_sheet_open) {
                    <details><summary>{ "Legend" }</summary>{ legend }</details>
                }
            </aside>
        </>
    }
}

/// Makes Escape close a popup, focuses `first_selector` when it opens, and gives the focus back afterward. Returns the
/// layer that closes it on a click elsewhere.
#[hook]
pub(crate) fn use_popup(is_open: bool, first_selector: &'static str, close: Callback<()>) -> Html {
    let onclick = close.reform(drop);
    use_effect_with(is_open, move |is_open| {
        let opener = dom::find("button:focus").filter(|_| *is_open);
        let escape_listener = is_open.then(|| {
            dom::focus(first_selector);
            dom::on_key(KeyOrder::First, move |event| {
                // A glossary card is on top, and closes first.
                let should_close = event.key() == "Escape" && dom::find(".card").is_none();
                if should_close {
                    close.emit(());
                }
                should_close
            })
        });
        move || {
            drop(escape_listener);
            if let Some(opener) = opener.filter(|_| dom::find(":focus:not(.item)").is_none()) {
                // A removed element doesn't need focus.
                let _ = opener.focus();
            }
        }
    });
    html! { if is_open { <div class="popup-shade" {onclick}></div> } }
}

#[derive(PartialEq, Properties)]
pub(crate) struct DropdownProps {
    /// The popup's accessible name and its class.
    pub(crate) name: &'static str,
    pub(crate) class: &'static str,
    /// The button's class, accessible name, and content.
    pub(crate) button_class: &'static str,
    pub(crate) label: String,
    pub(crate) face: Html,
    /// The selector of the element that gets the focus.
    pub(crate) focus: &'static str,
    pub(crate) children: Html,
}

/// A button that opens a popup. The buttons in the popup's footer lead elsewhere, so they close it.
#[function_component(Dropdown)]
pub(crate) fn dropdown(props: &DropdownProps) -> Html {
    let is_open = use_state_eq(|| false);
    let (set_open, was_open) = (is_open.setter(), *is_open);
    let close = Callback::from(move |()| set_open.set(false));
    let backdrop = use_popup(was_open, props.focus, close.clone());

    let onclick = move |event: MouseEvent| {
        if dom::is_in(&event, "footer button") {
            close.emit(());
        }
    };
    html! {
        <>
            <button
                class={props.button_class}
                onclick={move |_| is_open.set(!was_open)}
                aria-expanded={was_open.to_string()}
                aria-label={props.label.clone()}
            >
                { props.face.clone() }
            </button>
            { backdrop }
            if was_open {
                <div
                    class={classes!("popup", props.class)}
                    role="group"
                    aria-label={props.name}
                    tabindex="-1"
                    {onclick}
                >
                    { props.children.clone() }
                </div>
            }
        </>
    }
}

/// The button that opens the rail in a window that has no room for it.
pub(crate) fn tools_button(shell: &Shell) -> Html {
    let onclick = shell.callback(|shell| shell.inboxes.rail.send(()));
    html! { <button class="to-tools" {onclick} aria-haspopup="true">{ icon("tools", 18) }{ "Tools" }</button> }
}

//! The code lab: an editor next to the sandbox's stage.
//!
//! The editor is the custom element `<terrarium-lab>` from `lab/panel.js`, which loads the first time this view is
//! shown. The page passes it the programs' state and handles its requests. `Page` in `lab/panel/page.ts` is the other
//! side of that interface.

use super::layout;
use crate::browser::files;
use crate::session::Session;
use crate::widgets::cluster::Cluster;
use crate::widgets::panels::drawer;
use gloo::utils::document;
use js_sys::{Object, Promise, Reflect};
use std::rc::Rc;
use terrarium_model::inspector::Instance;
use terrarium_model::stage::Selection;
use wasm_bindgen::prelude::*;
use yew::prelude::*;

/// Renders the lab. `example` is the example named in the URL.
pub(super) fn lab(cluster: &Cluster, example: &str) -> Html {
    let selected = match cluster.selected() {
        Some(Selection::Client(host)) => Some(host),
        _ => None,
    };
    let (session, instances) = (cluster.session.clone(), cluster.session.instances());
    html! {
        <div key="lab" translate="no" class={classes!(drawer::frame_classes(cluster), "with-code")}>
            <section class="code" aria-label="Code lab">
                if is_included() {
                    <Panel {session} {instances} {selected} example={example.to_owned()} />
                } else {
                    { missing_notice() }
                }
            </section>
            { layout::stage_and_drawer(cluster, &|| None) }
        </div>
    }
}

/// Returns whether this build includes the lab, which adds a `meta` tag to the page.
fn is_included() -> bool {
    document().query_selector("meta[name=lab]").is_ok_and(|meta| meta.is_some())
}

fn missing_notice() -> Html {
    html! {
        <div class="without-lab" role="status">
            <h2>{ "This build doesn’t include the code lab" }</h2>
            <p>
                { "The lab needs extra files. They aren’t in the single-file version, or in builds made with Trunk or \
                   without Node.js. " }
                <code>{ "cargo xtask serve" }</code>{ " builds them." }
            </p>
            <p>
                { "You can still run your application against a simulated cluster. Start " }
                <code>{ "terrarium gateway" }</code>
                { " and connect to " }<code>{ "localhost:9092" }</code>{ "." }
            </p>
        </div>
    }
}

#[derive(Properties)]
struct Props {
    session: Rc<Session>,
    instances: Rc<Vec<Instance>>,
    /// The host that is selected on the stage.
    selected: Option<u32>,
    example: String,
}

impl PartialEq for Props {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.instances, &other.instances)
            && (self.selected, &self.example) == (other.selected, &other.example)
    }
}

struct Panel {
    element: NodeRef,
}

impl Component for Panel {
    type Message = ();
    type Properties = Props;

    fn create(_: &Context<Self>) -> Self {
        load_script().expect("adding a script element can't fail");
        Self { element: NodeRef::default() }
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let Props { selected, example, .. } = ctx.props();
        html! {
            <terrarium-lab
                ref={self.element.clone()}
                example={example.clone()}
                chosen={selected.map(|host| host.to_string())}
            />
        }
    }

    fn rendered(&mut self, ctx: &Context<Self>, first: bool) {
        let Some(element) = self.element.get() else { return };
        if first {
            set(&element, "page", &page_interface(&ctx.props().session));
        }
        set(&element, "instances", &serde_wasm_bindgen::to_value(&*ctx.props().instances).unwrap_or_default());
    }
}

fn load_script() -> Result<(), JsValue> {
    if document().get_element_by_id("lab-script").is_some() {
        return Ok(());
    }
    let script = document().create_element("script")?;
    script.set_id("lab-script");
    script.set_attribute("type", "module")?;
    script.set_attribute("src", &format!("lab/panel.js{}", files::version_query()))?;
    gloo::utils::head().append_child(&script).map(drop)
}

/// Builds the object that the editor uses to call the page.
fn page_interface(session: &Rc<Session>) -> Object {
    let promise_function = |request: fn(&Session, &str) -> u32| {
        let session = session.clone();
        let call = move |text: String| {
            Promise::new(&mut |resolve, reject| session.register_promise(request(&session, &text), resolve, reject))
        };
        Closure::<dyn Fn(String) -> Promise>::new(call).into_js_value()
    };
    let page = Object::new();
    set(&page, "allow", &promise_function(Session::allow_program));
    set(&page, "command", &promise_function(|session, line| session.run_awaited(line, true)));
    let (play_session, registry_session) = (session.clone(), session.clone());
    set(&page, "play", &Closure::<dyn Fn()>::new(move || play_session.set_playing(true)).into_js_value());
    let has_registry =
        move || registry_session.with_player(|player| player.scene().registry.is_some()).unwrap_or(false);
    set(&page, "hasRegistry", &Closure::<dyn Fn() -> bool>::new(has_registry).into_js_value());
    page
}

fn set(object: &JsValue, name: &str, value: &JsValue) {
    // This fails only if a setter throws, and the browser has then reported the error.
    let _ = Reflect::set(object, &name.into(), value);
}

//! Clipboard access.

use js_sys::{Function, Promise, Reflect};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;

/// Copies `text` to the clipboard, and returns whether that worked.
///
/// Browsers block the Clipboard API if the user has denied it or the page isn't served over HTTPS. The fallback uses
/// the browser's Copy command.
pub(crate) async fn copy(text: &str) -> bool {
    let is_copied = match write_text(text) {
        Some(promise) => JsFuture::from(promise).await.is_ok(),
        None => false,
    };
    is_copied || copy_with_command(text).unwrap_or(false)
}

fn get_property(object: &JsValue, name: &str) -> Option<JsValue> {
    Reflect::get(object, &name.into()).ok().filter(|value| !value.is_undefined() && !value.is_null())
}

fn write_text(text: &str) -> Option<Promise> {
    let clipboard = get_property(&get_property(&gloo::utils::window(), "navigator")?, "clipboard")?;
    let write: Function = get_property(&clipboard, "writeText")?.dyn_into().ok()?;
    write.call1(&clipboard, &text.into()).ok()?.dyn_into().ok()
}

fn copy_with_command(text: &str) -> Option<bool> {
    let document = gloo::utils::document();
    let command: Function = get_property(&document, "execCommand")?.dyn_into().ok()?;
    let focused = super::dom::find(":focus");
    let field: web_sys::HtmlTextAreaElement = document.create_element("textarea").ok()?.unchecked_into();
    field.set_attribute("style", "position: fixed; top: 0; opacity: 0").ok()?;
    field.set_read_only(true);
    field.set_value(text);
    gloo::utils::body().append_child(&field).ok()?;
    field.select();
    // Safari on iOS ignores `select` in a read-only field.
    let is_copied =
        field.set_selection_range(0, text.len() as u32).and_then(|()| command.call1(&document, &"copy".into()));
    field.remove();
    if let Some(focused) = focused {
        // A removed element doesn't need focus.
        let _ = focused.focus();
    }
    is_copied.ok()?.as_bool()
}

pub(crate) fn pasted_text(event: &web_sys::Event) -> Option<String> {
    let data = Reflect::get(event, &"clipboardData".into()).ok()?;
    let get_data: Function = Reflect::get(&data, &"getData".into()).ok()?.dyn_into().ok()?;
    get_data.call1(&data, &"text/plain".into()).ok()?.as_string()
}

/// Whether the user has selected text on the page.
pub(crate) fn has_selection() -> bool {
    let window = gloo::utils::window();
    let is_collapsed = || {
        let get_selection: Function = Reflect::get(&window, &"getSelection".into()).ok()?.dyn_into().ok()?;
        Reflect::get(&get_selection.call0(&window).ok()?, &"isCollapsed".into()).ok()?.as_bool()
    };
    is_collapsed() == Some(false)
}

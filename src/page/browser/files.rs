//! Downloads the files that aren't compiled into the page.

use js_sys::Promise;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{Event, File, HtmlInputElement};
use yew::TargetCast;

#[wasm_bindgen]
extern "C" {
    type Response;

    fn fetch(url: &str) -> Promise;

    #[wasm_bindgen(method, getter)]
    fn status(this: &Response) -> u16;

    #[wasm_bindgen(method, js_name = arrayBuffer)]
    fn array_buffer(this: &Response) -> Promise;

    #[wasm_bindgen(method)]
    fn text(this: &Response) -> Promise;
}

/// Downloads a file from `www/lessons`, and passes its text or an error message to `then`.
pub(crate) fn fetch_course_file(name: &str, then: impl FnOnce(Result<String, String>) + 'static) {
    fetch_static_file(&format!("lessons/{name}"), then);
}

/// Like [`fetch_course_file`], but for a path in `www`.
pub(crate) fn fetch_static_file(path: &str, then: impl FnOnce(Result<String, String>) + 'static) {
    download(path.to_owned(), Box::new(then));
}

fn download(path: String, then: Box<dyn FnOnce(Result<String, String>)>) {
    spawn_local(async move {
        let text = fetch_static_text(&path).await;
        then(text.ok_or_else(|| {
            "Cannot download this part of the course. Check your connection and reload the page.".into()
        }));
    });
}

/// Downloads a file from `www`.
pub(crate) async fn fetch_static_text(path: &str) -> Option<String> {
    fetch_text(&format!("www/{path}{}", version_query())).await
}

pub(crate) async fn fetch_text(url: &str) -> Option<String> {
    JsFuture::from(fetch_response(url).await?.text()).await.ok()?.as_string()
}

pub(crate) async fn fetch_bytes(url: &str) -> Option<Vec<u8>> {
    let buffer = JsFuture::from(fetch_response(url).await?.array_buffer()).await.ok()?;
    Some(js_sys::Uint8Array::new(&buffer).to_vec())
}

async fn fetch_response(url: &str) -> Option<Response> {
    let response: Response = JsFuture::from(fetch(url)).await.ok()?.unchecked_into();
    (response.status() == 200).then_some(response)
}

/// Returns the query string that a hosted build adds to each file's URL, so that files from two versions are never
/// mixed.
pub(crate) fn version_query() -> String {
    let version = gloo::utils::document().query_selector("meta[name=version]").ok().flatten();
    version.and_then(|meta| meta.get_attribute("content")).map(|it| format!("?v={it}")).unwrap_or_default()
}

/// Returns the file that was chosen in a file input, and resets the input so that the same file can be chosen again.
pub(crate) fn take_chosen_file(event: &Event) -> Option<File> {
    let input: HtmlInputElement = event.target_dyn_into()?;
    let file = input.files()?.get(0);
    input.set_value("");
    file
}

/// Returns a property of a drag event's data, such as `files`.
pub(crate) fn drag_data(event: &Event, name: &str) -> Option<JsValue> {
    let data = js_sys::Reflect::get(event, &"dataTransfer".into()).ok()?;
    js_sys::Reflect::get(&data, &name.into()).ok()
}

//! Renders QR codes as SVG.

use qrcodegen::{QrCode, QrCodeEcc};
use std::cell::RefCell;
use std::fmt::Write;
use yew::prelude::*;

/// The width of the quiet zone that scanners need, in modules.
const QUIET_ZONE: i32 = 4;

/// The longest text, in bytes. It needs 137 modules per side, or four pixels per module on a 720p projector.
const MAX_TEXT_LEN: usize = 1_700;

thread_local! {
    /// The last text and its code. A dense code takes too long to encode on every render.
    static LAST: RefCell<(String, i32, String)> = RefCell::default();
}

/// Returns `true` if `text` is short enough for a QR code.
pub(crate) fn fits(text: &str) -> bool {
    text.len() <= MAX_TEXT_LEN
}

/// Returns the size in modules, and the path of the dark ones.
fn encode(text: &str) -> Option<(i32, String)> {
    let code = QrCode::encode_text(text, QrCodeEcc::Low).ok()?;
    let (size, mut path) = (code.size(), String::new());
    for y in 0..size {
        let mut x = 0;
        while x < size {
            let run_len = (x..size).take_while(|x| code.get_module(*x, y)).count() as i32;
            if run_len > 0 {
                // Writing to a `String` can't fail.
                let _ = write!(path, "M{} {}h{run_len}v1h-{run_len}z", x + QUIET_ZONE, y + QUIET_ZONE);
            }
            x += run_len.max(1);
        }
    }
    Some((size + 2 * QUIET_ZONE, path))
}

/// Returns the markup of a QR code, or `None` if `text` is too long. `label` is the accessible name.
fn svg(text: &str, label: &str) -> Option<String> {
    LAST.with_borrow_mut(|last| {
        if last.0 != text {
            let (size, path) = fits(text).then(|| encode(text))??;
            *last = (text.to_owned(), size, path);
        }
        let ((_, size, path), label) = (&*last, label.replace(['<', '&', '"'], " "));
        Some(format!(
            "<svg class=\"qr\" viewBox=\"0 0 {size} {size}\" style=\"--modules: {size}\" \
             shape-rendering=\"crispEdges\" role=\"img\" aria-label=\"{label}\"><path d=\"M0 0h{size}v{size}H0z\" \
             fill=\"#fff\"/><path d=\"{path}\"/></svg>"
        ))
    })
}

/// Renders `text` as a QR code, or nothing if it's too long.
pub(crate) fn render(text: &str, label: &str) -> Html {
    svg(text, label).map(|svg| Html::from_html_unchecked(svg.into())).unwrap_or_default()
}

//! The WebSocket to the gateway that served the page.

use gloo::events::EventListener;
use gloo::utils::window;
use wasm_bindgen::JsCast;
use web_sys::{BinaryType, MessageEvent, WebSocket};
use yew::Callback;

/// Dropping it closes the connection.
pub(super) struct Socket {
    socket: WebSocket,
    _listeners: [EventListener; 2],
}

impl Socket {
    /// Connects, and passes each update to `on_update`, followed by `None` when the connection closes or fails.
    pub(super) fn open(token: &str, on_update: Callback<Option<Vec<u8>>>) -> Option<Self> {
        let host = window().location().host().ok()?;
        let socket = WebSocket::new(&format!("ws://{host}/live?token={token}")).ok()?;
        socket.set_binary_type(BinaryType::Arraybuffer);
        let listeners = ["message", "close"].map(|name| {
            let on_update = on_update.clone();
            EventListener::new(&socket, name, move |event| {
                on_update
                    .emit(event.dyn_ref::<MessageEvent>().map(|event| js_sys::Uint8Array::new(&event.data()).to_vec()));
            })
        });
        Some(Self { socket, _listeners: listeners })
    }

    pub(super) fn send(&self, command: &str) {
        // If this fails, the connection is closing, and the view is about to say so.
        let _ = self.socket.send_with_str(command);
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        // Closing without a code can't fail.
        let _ = self.socket.close();
    }
}

//! Thin wrappers around browser features.

pub(crate) mod clipboard;
pub(crate) mod dom;
pub(crate) mod download;
pub(crate) mod files;
pub(crate) mod icons;
pub(crate) mod local_storage;
pub(crate) mod persistent_storage;
pub(crate) mod qr;
pub(crate) mod tab_storage;
pub(crate) mod url;

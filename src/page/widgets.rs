//! The parts that several views share. A widget knows nothing about the view that contains it.

pub(crate) mod cluster;
pub(crate) mod compare;
pub(crate) mod detour;
pub(crate) mod dialog;
pub(crate) mod episodes;
mod filter;
pub(crate) mod links;
pub(crate) mod notices;
pub(crate) mod panels;
pub(crate) mod presentation;
pub(crate) mod rail;
pub(crate) mod shell;
pub(crate) mod stage;
pub(crate) mod terminal;
pub(crate) mod terms;
pub(crate) mod text;

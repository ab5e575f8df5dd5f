//! The parts that several views share. A widget knows nothing about the view that contains it.

pub(crate) mod compare;
pub(crate) mod dialog;
pub(crate) mod panels;
pub(crate) mod stage;
pub(crate) mod terminal;
pub(crate) mod terms;

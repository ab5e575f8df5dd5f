//! Collects the values of the expressions in an `html!` call.

use crate::template;
use std::rc::Rc;
use yew::html::IntoPropValue;
use yew::utils::NodeSeq;
use yew::virtual_dom::{Key, Listener};
use yew::{AttrValue, Classes, Html, NodeRef};

/// The value of one expression.
pub(crate) enum Value {
    Attribute(Option<AttrValue>),
    /// A boolean attribute, such as `disabled`.
    Flag(bool),
    /// The `value` of an `<input>` or a `<textarea>`.
    Text(Option<AttrValue>),
    Checked(bool),
    Ref(NodeRef),
    Key(Key),
    Listener(Option<Rc<dyn Listener>>),
    Node(Html),
    /// Ends a run of nodes from one expression.
    End,
    /// The index of the branch that an `if` took.
    Branch(usize),
}

/// The values for a template, in the order that it uses them. Only `html!` should call these methods.
///
/// Each method accepts the same types as Yew's macro does in that position. None is inlined, so that each conversion is
/// in the wasm file only once.
#[derive(Default)]
pub struct Values(Vec<Value>);

impl Values {
    #[inline(never)]
    pub fn attribute(&mut self, value: impl IntoPropValue<Option<AttrValue>>) {
        self.0.push(Value::Attribute(value.into_prop_value()));
    }

    #[inline(never)]
    pub fn class(&mut self, classes: impl Into<Classes>) {
        self.attribute(classes.into());
    }

    #[inline(never)]
    pub fn flag(&mut self, is_set: bool) {
        self.0.push(Value::Flag(is_set));
    }

    #[inline(never)]
    pub fn value(&mut self, value: impl IntoPropValue<Option<AttrValue>>) {
        self.0.push(Value::Text(value.into_prop_value()));
    }

    #[inline(never)]
    pub fn checked(&mut self, is_checked: bool) {
        self.0.push(Value::Checked(is_checked));
    }

    #[inline(never)]
    pub fn node_ref(&mut self, node_ref: impl IntoPropValue<NodeRef>) {
        self.0.push(Value::Ref(node_ref.into_prop_value()));
    }

    #[inline(never)]
    pub fn key(&mut self, key: impl Into<Key>) {
        self.0.push(Value::Key(key.into()));
    }

    /// Adds a callback. `wrap` is Yew's constructor for the event's listener.
    #[inline(never)]
    pub fn listener<C>(&mut self, wrap: impl FnOnce(C) -> Option<Rc<dyn Listener>>, callback: C) {
        self.0.push(Value::Listener(wrap(callback)));
    }

    /// Adds an expression that must be exactly one node.
    #[inline(never)]
    pub fn node(&mut self, node: impl IntoPropValue<Html>) {
        self.0.push(Value::Node(node.into_prop_value()));
    }

    /// Adds an expression that can be any number of nodes, such as an `Option` or a `Vec`.
    #[inline(never)]
    pub fn nodes<T>(&mut self, nodes: impl Into<NodeSeq<T, Html>>) {
        // The iterator has the same type for every `T`, so they all share one copy of `each`.
        let nodes = nodes.into().into_iter();
        self.each(nodes);
    }

    /// Adds the items of `{ for … }`.
    #[inline(never)]
    pub fn each(&mut self, nodes: impl IntoIterator<Item: Into<Html>>) {
        for node in nodes {
            self.node(node.into());
        }
        self.end();
    }

    #[inline(never)]
    fn end(&mut self) {
        self.0.push(Value::End);
    }

    #[inline(never)]
    pub fn branch(&mut self, index: usize) {
        self.0.push(Value::Branch(index));
    }

    /// Builds the virtual DOM.
    #[inline(never)]
    pub fn render(self, template: &'static str) -> Html {
        template::parsed(template).render(&mut self.0.into_iter())
    }
}

//! Parses the templates that `html!` generates, and fills them in.
//!
//! A template is one node, written as tokens that are separated by NUL characters. A token's first character is its kind.
//!
//! | Token | Meaning |
//! |---|---|
//! | `<tag` | An element. Its properties follow, and then exactly one node for its content. |
//! | `=name=text` | An attribute with fixed text |
//! | `=name` | An attribute that takes the next value |
//! | `&` | Another property that takes the next value, such as a key or a listener |
//! | `'text` | A text node |
//! | `.` | A node that is the next value |
//! | `[`, nodes, `]` | A list |
//! | `*` | In a list, the next run of nodes among the values |
//! | `?`, lists, `]` | An `if`. The next value selects one of the lists. |

use crate::values::Value;
use std::cell::RefCell;
use std::iter::Peekable;
use std::str::Split;
use std::vec::IntoIter;
use yew::virtual_dom::{AttributeOrProperty, Attributes, Listeners, VList, VTag, VText};
use yew::{AttrValue, Html};

const MISMATCH: &str = "`html!` generates a template that matches its values";

type Tokens = Peekable<Split<'static, char>>;

pub(crate) enum Node {
    Element(Box<Element>),
    Text(&'static str),
    Value,
    List(Vec<Node>),
    Run,
    If(Vec<Node>),
}

pub(crate) struct Element {
    tag: &'static str,
    /// The attributes, if all of them have fixed text. Yew then skips comparing them on each render.
    fixed: Option<&'static [(&'static str, AttributeOrProperty)]>,
    names: &'static [&'static str],
    /// Each property that isn't in `fixed`: its text, or `None` if it takes a value.
    properties: Vec<Option<&'static str>>,
    content: Node,
}

thread_local! {
    /// The templates used so far, sorted by address and length. They're never freed, because Yew needs `'static` names.
    static PARSED: RefCell<Vec<((usize, usize), &'static Node)>> = const { RefCell::new(Vec::new()) };
}

/// Returns a template's root node, and parses it on first use.
pub(crate) fn parsed(template: &'static str) -> &'static Node {
    let id = (template.as_ptr().addr(), template.len());
    PARSED.with_borrow_mut(|all| {
        let at = all.binary_search_by_key(&id, |(id, _)| *id).unwrap_or_else(|at| {
            let root = Node::parse(&mut template.split('\0').peekable());
            all.insert(at, (id, Box::leak(Box::new(root))));
            at
        });
        all[at].1
    })
}

impl Node {
    fn parse(tokens: &mut Tokens) -> Self {
        match tokens.next().expect(MISMATCH).split_at(1) {
            ("<", tag) => Self::Element(Box::new(Element::parse(tag, tokens))),
            ("'", text) => Self::Text(text),
            (".", _) => Self::Value,
            ("[", _) => Self::List(Self::parse_list(tokens)),
            ("*", _) => Self::Run,
            ("?", _) => Self::If(Self::parse_list(tokens)),
            _ => unreachable!("{MISMATCH}"),
        }
    }

    fn parse_list(tokens: &mut Tokens) -> Vec<Self> {
        let mut nodes = Vec::new();
        while tokens.next_if_eq(&"]").is_none() {
            nodes.push(Self::parse(tokens));
        }
        nodes
    }

    pub(crate) fn render(&self, values: &mut IntoIter<Value>) -> Html {
        match self {
            Self::Element(element) => element.render(values).into(),
            Self::Text(text) => VText::new(AttrValue::Static(text)).into(),
            Self::List(nodes) => Self::render_list(nodes, values).into(),
            Self::Value | Self::Run | Self::If(_) => match (self, values.next()) {
                (Self::Value, Some(Value::Node(node))) => node,
                (Self::If(branches), Some(Value::Branch(index))) => branches[index].render(values),
                _ => unreachable!("{MISMATCH}"),
            },
        }
    }

    fn render_list(nodes: &[Self], values: &mut IntoIter<Value>) -> VList {
        let mut children = Vec::with_capacity(nodes.len());
        for node in nodes {
            if let Self::Run = node {
                while let Some(Value::Node(child)) = values.next() {
                    children.push(child);
                }
            } else {
                children.push(node.render(values));
            }
        }
        VList::with_children(children, None)
    }
}

impl Element {
    fn parse(tag: &'static str, tokens: &mut Tokens) -> Self {
        let (mut names, mut fixed, mut properties) = (Vec::new(), Vec::new(), Vec::new());
        while let Some(token) = tokens.next_if(|token| token.starts_with(['=', '&'])) {
            let pair = token[1..].split_once('=');
            if let Some(name) = token.strip_prefix('=') {
                names.push(pair.map_or(name, |(name, _)| name));
            }
            if let Some((name, text)) = pair {
                fixed.push((name, AttributeOrProperty::Static(text)));
            }
            properties.push(pair.map(|(_, text)| text));
        }
        let fixed = (fixed.len() == names.len()).then(|| &*fixed.leak());
        properties.retain(|text| fixed.is_none() || text.is_none());
        Self { tag, fixed, names: names.leak(), properties, content: Node::parse(tokens) }
    }

    fn render(&self, values: &mut IntoIter<Value>) -> VTag {
        let (mut text, mut checked, mut node_ref, mut key) = (None, None, None, None);
        let mut attributes = Vec::with_capacity(if self.fixed.is_some() { 0 } else { self.names.len() });
        let mut listeners = Vec::new();
        for property in &self.properties {
            let fixed = property.map(|text| Value::Attribute(Some(AttrValue::Static(text))));
            match fixed.or_else(|| values.next()) {
                Some(Value::Attribute(value)) => attributes.push(value.map(AttributeOrProperty::Attribute)),
                Some(Value::Flag(is_set)) => {
                    let name = AttrValue::Static(self.names[attributes.len()]);
                    attributes.push(is_set.then_some(AttributeOrProperty::Attribute(name)));
                }
                Some(Value::Text(value)) => text = value,
                Some(Value::Checked(value)) => checked = Some(value),
                Some(Value::Ref(value)) => node_ref = Some(value),
                Some(Value::Key(value)) => key = Some(value),
                Some(Value::Listener(listener)) => listeners.push(listener),
                Some(Value::Node(_) | Value::End | Value::Branch(_)) | None => unreachable!("{MISMATCH}"),
            }
        }
        let node_ref = node_ref.unwrap_or_default();
        let attributes = match self.fixed {
            Some(fixed) => Attributes::Static(fixed),
            None => Attributes::Dynamic { keys: self.names, values: attributes.into() },
        };
        let listeners = if listeners.is_empty() { Listeners::None } else { Listeners::Pending(listeners.into()) };
        // Yew's macro uses these constructors too. `VTag::new` would allocate three more times for each element.
        match self.tag {
            "input" => VTag::__new_input(text, checked, node_ref, key, attributes, listeners),
            "textarea" => VTag::__new_textarea(text, None, node_ref, key, attributes, listeners),
            tag => VTag::__new_other(
                AttrValue::Static(tag),
                node_ref,
                key,
                attributes,
                listeners,
                self.content.render(values),
            ),
        }
    }
}

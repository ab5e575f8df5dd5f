//! Generates the template, and the statements that evaluate its expressions in the same order as Yew's macro.

use crate::parse::{Element, Node, Property};
use proc_macro2::{Ident, Span, TokenStream};
use quote::{ToTokens, format_ident, quote, quote_spanned};
use syn::spanned::Spanned;

/// The attributes that Yew treats as present or absent.
const FLAGS: &str = "allowfullscreen async autofocus autoplay controls default defer disabled formnovalidate hidden inert \
                     ismap itemscope loop multiple muted nomodule novalidate open playsinline readonly required reversed \
                     selected truespeed webkitdirectory";

/// The kinds of properties, in the order that Yew evaluates them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    FieldValue,
    FieldChecked,
    Ref,
    Key,
    Attribute,
    /// `value` and `checked` are plain attributes outside of fields.
    ValueAttribute,
    CheckedAttribute,
    Flag,
    Class,
    Listener,
}

impl Kind {
    fn of(tag: &str, name: &str) -> Self {
        let is_field = matches!(tag, "input" | "textarea");
        match name {
            "value" if is_field => Self::FieldValue,
            "checked" if is_field => Self::FieldChecked,
            "value" => Self::ValueAttribute,
            "checked" => Self::CheckedAttribute,
            "ref" => Self::Ref,
            "key" => Self::Key,
            "class" => Self::Class,
            _ if FLAGS.split(' ').any(|flag| flag == name) => Self::Flag,
            _ if name.starts_with("on") => Self::Listener,
            _ => Self::Attribute,
        }
    }
}

#[derive(Default)]
struct Expansion {
    tokens: Vec<String>,
    statements: TokenStream,
}

/// Returns the expression that builds a node.
pub(crate) fn root(node: &Node) -> TokenStream {
    let mut expansion = Expansion::default();
    expansion.node(node);
    let (values, template, statements) = (values(), expansion.tokens.join("\0"), expansion.statements);
    quote!({
        let mut #values = <::yew::Values as ::std::default::Default>::default();
        #statements
        #values.render(#template)
    })
}

/// The variable that collects the values. The caller's expressions can't see it.
fn values() -> Ident {
    Ident::new("values", Span::mixed_site())
}

impl Expansion {
    /// Adds a token that takes a value, and the call that collects the value.
    fn value(&mut self, token: &str, method: &str, arguments: impl ToTokens) {
        // With this span, a type error points at the caller's expression.
        let span = arguments.span().resolved_at(Span::call_site());
        let (values, method) = (values(), Ident::new(method, span));
        self.tokens.push(token.to_owned());
        self.statements.extend(quote_spanned!(span=> #values.#method(#arguments);));
    }

    fn node(&mut self, node: &Node) {
        match node {
            Node::Element(element) => self.element(element),
            Node::Fragment(children) => self.list(children),
            Node::Component(markup) => self.value(".", "node", quote!(::yew::original_html! { #markup })),
            Node::Text(text) => self.tokens.push(format!("'{text}")),
            Node::Expression(expression) => self.value("*", "nodes", expression),
            Node::Items(items) => self.value("*", "each", items),
            Node::If(branches) => {
                self.tokens.push("?".into());
                for (index, (condition, children)) in branches.iter().enumerate() {
                    let before = std::mem::take(&mut self.statements);
                    self.list(children);
                    let (values, body) = (values(), &self.statements);
                    let body = quote!({ #values.branch(#index); #body });
                    self.statements = match condition {
                        Some(condition) => quote!(#before if #condition #body else),
                        None => quote!(#before #body),
                    };
                }
                self.tokens.push("]".into());
            }
        }
    }

    fn list(&mut self, nodes: &[Node]) {
        self.tokens.push("[".into());
        nodes.iter().for_each(|node| self.node(node));
        self.tokens.push("]".into());
    }

    fn element(&mut self, Element { tag, properties, children }: &Element) {
        self.tokens.push(format!("<{tag}"));
        let mut properties: Vec<_> = properties.iter().map(|it| (Kind::of(tag, &it.name), it)).collect();
        properties.sort_by_key(|(kind, _)| *kind);
        for (kind, property) in properties {
            self.property(kind, property);
        }
        // Yew doesn't wrap these in a list if they're the only child.
        match &children[..] {
            [Node::Expression(expression)] => self.value(".", "node", expression),
            [only @ (Node::Element(_) | Node::Component(_) | Node::Text(_))] => self.node(only),
            _ => self.list(children),
        }
    }

    fn property(&mut self, kind: Kind, Property { name, value, text }: &Property) {
        let attribute = format!("={name}");
        let text_or_value = text.as_ref().map_or(value.to_token_stream(), ToTokens::to_token_stream);
        match (kind, text.as_deref()) {
            (Kind::FieldValue, _) => self.value("&", "value", text_or_value),
            (Kind::FieldChecked, _) => self.value("&", "checked", value),
            (Kind::Ref, _) => self.value("&", "node_ref", value),
            (Kind::Key, _) => self.value("&", "key", text_or_value),
            (Kind::Listener, _) => {
                let event = format_ident!("{name}");
                self.value("&", "listener", quote!(::yew::html::#event::Wrapper::__macro_new, #value));
            }
            (Kind::Flag, Some("false")) | (Kind::Class, Some("")) => {}
            (Kind::Flag, Some("true")) => self.tokens.push(format!("={name}={name}")),
            (Kind::Flag, _) => self.value(&attribute, "flag", value),
            (Kind::Class, None) => self.value(&attribute, "class", value),
            (_, Some(text)) => self.tokens.push(format!("={name}={text}")),
            (_, None) => self.value(&attribute, "attribute", value),
        }
    }
}

//! Parses the common part of Yew's markup. Errors are never shown: they only hand the markup to Yew's macro.

use proc_macro2::{Group, TokenStream, TokenTree};
use syn::ext::IdentExt;
use syn::parse::{Parse, ParseStream};
use syn::token::Brace;
use syn::{Expr, ExprLit, Ident, Lit, Result, Token, braced};

/// The elements that Yew doesn't allow to have children.
const VOID: &str = "area base br col embed hr img input link meta param source textarea track wbr";

pub(crate) enum Node {
    Element(Element),
    /// `<>…</>`
    Fragment(Vec<Node>),
    /// A component without children, as its unparsed markup.
    Component(TokenStream),
    /// `{ "text" }`
    Text(String),
    /// `{ expression }`
    Expression(TokenStream),
    /// `{ for items }`
    Items(Expr),
    /// Each branch's condition and children. The last branch is the `else`, and has no condition.
    If(Vec<(Option<Expr>, Vec<Node>)>),
}

pub(crate) struct Element {
    pub(crate) tag: String,
    pub(crate) properties: Vec<Property>,
    pub(crate) children: Vec<Node>,
}

pub(crate) struct Property {
    pub(crate) name: String,
    pub(crate) value: Expr,
    /// The value as text, if it's a literal.
    pub(crate) text: Option<String>,
}

impl Parse for Node {
    fn parse(input: ParseStream) -> Result<Self> {
        if input.peek(Brace) {
            return block(input);
        }
        if input.peek(Token![if]) {
            return branches(input).map(Self::If);
        }
        let ahead = input.fork();
        ahead.parse::<Token![<]>()?;
        let name = ahead.call(Ident::parse_any).map(|name| name.to_string()).unwrap_or_default();
        if name.starts_with(char::is_uppercase) || ahead.peek(Token![::]) {
            return component(input).map(Self::Component);
        }
        input.parse::<Token![<]>()?;
        if input.parse::<Option<Token![>]>>()?.is_some() {
            return children(input, "").map(Self::Fragment);
        }
        element(input).map(Self::Element)
    }
}

fn require(input: ParseStream, is_supported: bool) -> Result<()> {
    if is_supported { Ok(()) } else { Err(input.error("unsupported markup")) }
}

fn block(input: ParseStream) -> Result<Node> {
    let content;
    braced!(content in input);
    if content.parse::<Option<Token![for]>>()?.is_some() {
        return content.parse().map(Node::Items);
    }
    if content.peek(Lit) {
        return literal(&content).map(|(_, text)| Node::Text(text));
    }
    content.parse().map(Node::Expression)
}

/// Parses a literal, and returns it along with the text that Yew would show for it.
fn literal(input: ParseStream) -> Result<(Lit, String)> {
    let literal = input.parse()?;
    let text = match &literal {
        Lit::Str(text) => text.value(),
        Lit::Int(number) => number.base10_digits().to_owned(),
        Lit::Float(number) => number.base10_digits().to_owned(),
        Lit::Bool(flag) => flag.value.to_string(),
        _ => return Err(input.error("unsupported literal")),
    };
    // NUL separates a template's tokens.
    require(input, !text.contains('\0'))?;
    Ok((literal, text))
}

fn branches(input: ParseStream) -> Result<Vec<(Option<Expr>, Vec<Node>)>> {
    let mut branches = Vec::new();
    while input.parse::<Option<Token![if]>>()?.is_some() {
        branches.push((Some(input.call(Expr::parse_without_eager_brace)?), branch(input)?));
        if input.parse::<Option<Token![else]>>()?.is_none() {
            branches.push((None, Vec::new()));
            return Ok(branches);
        }
    }
    branches.push((None, branch(input)?));
    Ok(branches)
}

fn branch(input: ParseStream) -> Result<Vec<Node>> {
    let content;
    braced!(content in input);
    let mut nodes = Vec::new();
    while !content.is_empty() {
        nodes.push(content.parse()?);
    }
    Ok(nodes)
}

/// Takes the tokens of `<Component … />`.
fn component(input: ParseStream) -> Result<TokenStream> {
    let mut tokens = TokenStream::new();
    while !(input.peek(Token![/]) && input.peek2(Token![>])) {
        require(input, !input.peek(Token![>]))?;
        tokens.extend([input.parse::<TokenTree>()?]);
    }
    tokens.extend([input.parse::<TokenTree>()?, input.parse()?]);
    Ok(tokens)
}

/// Parses an element after its `<`.
fn element(input: ParseStream) -> Result<Element> {
    let tag = dashed_name(input)?;
    let mut properties: Vec<Property> = Vec::new();
    while !input.peek(Token![/]) && !input.peek(Token![>]) {
        let property = property(input)?;
        let is_new = properties.iter().all(|other| other.name != property.name);
        require(input, is_new && property.name != "defaultvalue")?;
        properties.push(property);
    }
    let is_closed = input.parse::<Option<Token![/]>>()?.is_some();
    input.parse::<Token![>]>()?;
    require(input, is_closed || !VOID.split(' ').any(|void| void == tag))?;
    let children = if is_closed { Vec::new() } else { children(input, &tag)? };
    Ok(Element { tag, properties, children })
}

/// Parses children and their closing tag. A fragment's tag is empty.
fn children(input: ParseStream, tag: &str) -> Result<Vec<Node>> {
    let mut nodes = Vec::new();
    while !(input.peek(Token![<]) && input.peek2(Token![/])) {
        nodes.push(input.parse()?);
    }
    input.parse::<Token![<]>()?;
    input.parse::<Token![/]>()?;
    require(input, tag.is_empty() || dashed_name(input)? == tag)?;
    input.parse::<Token![>]>()?;
    Ok(nodes)
}

/// Parses `name="text"`, `name={expression}`, or `{name}`.
fn property(input: ParseStream) -> Result<Property> {
    let name = if input.peek(Brace) {
        syn::parse2::<Ident>(input.fork().parse::<Group>()?.stream())?.unraw().to_string()
    } else {
        let name = dashed_name(input)?;
        input.parse::<Token![=]>()?;
        name
    };
    let (value, text) = if input.peek(Brace) {
        let content;
        braced!(content in input);
        let is_literal = syn::parse2::<Lit>(content.cursor().token_stream()).is_ok();
        if is_literal { literal_value(&content)? } else { (content.parse()?, None) }
    } else {
        literal_value(input)?
    };
    Ok(Property { name, value, text })
}

fn literal_value(input: ParseStream) -> Result<(Expr, Option<String>)> {
    let (lit, text) = literal(input)?;
    Ok((Expr::Lit(ExprLit { attrs: Vec::new(), lit }), Some(text)))
}

/// Parses a name such as `aria-label`.
fn dashed_name(input: ParseStream) -> Result<String> {
    let mut name = input.call(Ident::parse_any)?.unraw().to_string();
    while input.parse::<Option<Token![-]>>()?.is_some() {
        name = format!("{name}-{}", input.call(Ident::parse_any)?.unraw());
    }
    Ok(name)
}

//! Checks that our `html!` builds the same virtual DOM as Yew's.

extern crate terrarium_html as yew;

use std::cell::Cell;
use yew::prelude::*;

/// Compares the debug output, because `==` ignores keys and compares listeners by address.
macro_rules! assert_same {
    ($($markup:tt)*) => {
        assert_eq!(format!("{:?}", html! { $($markup)* }), format!("{:?}", yew::original_html! { $($markup)* }))
    };
}

#[derive(PartialEq, Properties)]
struct Props {
    #[prop_or_default]
    children: Html,
    id: u32,
}

#[function_component]
fn Broker(props: &Props) -> Html {
    html! { <p>{ props.id }{ props.children.clone() }</p> }
}

#[test]
fn fixed_markup() {
    assert_same!(<br />);
    assert_same!(<p></p>);
    assert_same!(<p class="a b" aria-label="x=y" tabindex=1 data-empty="" title={"é"}>{ "]" }{ "" }{ 1.5 }<b>{ "<i>" }</b></p>);
    assert_same!(<details open=true hidden=false class=""><summary type="a" for="b" /></details>);
    assert_same!(<svg viewBox="0 0 1 1"><linearGradient /></svg>);
    assert_same!(<div><><i /><b /></></div>);
}

#[test]
fn attributes_with_values() {
    for on in [false, true] {
        let (title, id) = (on.then_some("t"), "x");
        assert_same!(<a class={classes!("a", title)} hidden={on} href="#" {title} {id} lang={id.to_owned()} />);
        assert_same!(<a class={title} key={id} ref={NodeRef::default()} />);
        assert_same!(<option selected={on} value={id} label="l" class="c" key=1 />);
        assert_same!(<input type="checkbox" checked={on} value={title} disabled={on} />);
        assert_same!(<input value=5 checked=true />);
        assert_same!(<textarea value={id} rows="2" />);
    }
}

#[test]
fn listeners() {
    let (onclick, none) = (Callback::<MouseEvent>::noop, None::<Callback<InputEvent>>);
    assert_same!(<a onclick={onclick()} class="a" oninput={none.clone()} onkeydown={|_: KeyboardEvent| ()} />);
}

#[test]
fn children_with_values() {
    for count in 0..3 {
        let items = || (0..count).map(|n| html! { <li key={n}>{ n }</li> });
        let (first, all) = (|| items().next(), || items().collect::<Vec<_>>());
        assert_same!(<ul>{ for items() }</ul>);
        assert_same!(<ul>{ first() }</ul>);
        assert_same!(<ul>{ all() }</ul>);
        assert_same!(<ul>{ for items() }{ first() }{ all() }<li>{ count }</li>{ format!("{count}") }</ul>);
        assert_same!(<>{ for items() }</>);
        assert_same!(<>{ count }</>);
    }
}

#[test]
fn branches() {
    for n in 0..4_u32 {
        assert_same!(if n == 1 { <b>{ n }</b> });
        assert_same!(<p>if n == 0 { { n } } else if let 1 | 2 = n { if n == 1 { <i id={n.to_string()} /> } } else { { "many" } }</p>);
        assert_same!(<p>if n > 1 { { n } } if n > 2 { <hr /> }{ n + 1 }</p>);
    }
}

#[test]
fn components() {
    assert_same!(<p><Broker id=1 /></p>);
    assert_same!(<p><Broker key="a" id={1 + 1} /><self::Broker id=3 /></p>);
}

#[test]
fn other_syntax_falls_back_on_yew() {
    assert_same!();
    assert_same!({ u8::MAX });
    assert_same!(<p><Broker id=1><b /></Broker></p>);
    assert_same!(<p><@{"h1"}>{ "a" }</@></p>);
    assert_same!(<p><key="k"><b /></></p>);
    assert_same!(<p>for n in 0..2 { <b>{ n }</b> }</p>);
    assert_same!(<p title="a\0b">{ 'c' }</p>);
    assert_same!(<textarea defaultvalue="a" />);
}

#[test]
fn expressions_run_in_the_same_order() {
    // Each macro evaluates eight expressions, so both start at 0.
    let calls = Cell::new(0);
    let next = || (calls.replace(calls.get() + 1) % 8).to_string();
    assert_same!(<li class={next()} value={next()} id={next()} key={next()}>
        { next() }<input class={next()} key={next()} value={next()} />
    </li>);
    assert_eq!(calls.get(), 16);
}

//! A lesson's stage, with the caption above it and the play bar below.

use super::caption::{self, sentence};
use super::playbar::playbar;
use crate::widgets::cluster::Cluster;
use crate::widgets::cluster::parts::Part;
use yew::prelude::*;

/// The stage. With `to_text`, the button that leads back to the text, it's alone on the screen.
pub(crate) fn stage(cluster: &Cluster, to_text: Option<Html>) -> Html {
    let alone = to_text.is_some();
    let upper = || {
        let caption = caption::current(cluster);
        html! {
            <>
                <div class={classes!("telling", caption.class)}>
                    <div>
                        <@{if alone { "h1" } else { "p" }} class="headline" tabindex={alone.then_some("-1")}>{ sentence(&caption.headline) }</@>
                        <p class="detail">{ sentence(&caption.detail) }</p>
                    </div>
                    { to_text }
                </div>
                { super::stage(cluster) }
            </>
        }
    };
    html! {
        <section class="lesson-stage" role={alone.then_some("main")} aria-label="Lesson stage">
            { cluster.part(Part::Stage, upper) }
            { cluster.part(Part::Bottom, || playbar(cluster, Html::default())) }
        </section>
    }
}

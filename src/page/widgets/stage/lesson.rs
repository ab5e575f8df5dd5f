//! A lesson's stage, with the caption above it and the play bar below.

use super::caption::{self, render_caption};
use super::playbar::playbar;
use crate::widgets::cluster::Cluster;
use crate::widgets::cluster::parts::Part;
use yew::prelude::*;

/// The stage. With `back_button`, the button that leads back to the text, it's alone on the screen, and
/// `goals` go below the picture.
pub(crate) fn stage(cluster: &Cluster, back_button: Option<Html>, goals: Option<Html>) -> Html {
    let is_alone = back_button.is_some();
    let upper = || {
        let caption = caption::current(cluster);
        html! {
            <>
                <div class={classes!("telling", caption.class)}>
                    <div>
                        <@{if is_alone { "h1" } else { "p" }} class="headline" tabindex={is_alone.then_some("-1")}>
                            { render_caption(&caption.headline) }
                        </@>
                        <p class="detail">{ render_caption(&caption.detail) }</p>
                    </div>
                    { back_button }
                </div>
                { super::stage(cluster) }
            </>
        }
    };
    html! {
        <section class="lesson-stage" role={is_alone.then_some("main")} aria-label="Lesson stage">
            { cluster.part(Part::Stage, upper) }
            { goals.unwrap_or_default() }
            { cluster.part(Part::Bottom, || playbar(cluster, Html::default())) }
        </section>
    }
}

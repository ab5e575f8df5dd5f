//! Measures the contrast of a picture's text against what is drawn behind it.

use terrarium_model::picture::{Fill, Op, Picture, Shape};

const TOKENS: &str = include_str!("../../../www/tokens.css");

type Rgb = [f64; 3];

fn color(name: &str, is_dark: bool) -> Rgb {
    let (light, dark) = TOKENS.split_once("[data-theme=\"dark\"]").unwrap();
    let find = |css: &'static str| css.split_once(&format!("--{name}: #")).map(|(_, rest)| &rest[..6]);
    let hex = find(dark.split_once('}').unwrap().0).filter(|_| is_dark).or_else(|| find(light)).expect(name);
    [0, 2, 4].map(|at| f64::from(u8::from_str_radix(&hex[at..at + 2], 16).unwrap()) / 255.0)
}

fn luminance(color: Rgb) -> f64 {
    let [r, g, b] = color.map(|it| if it <= 0.040_45 { it / 12.92 } else { libm::pow((it + 0.055) / 1.055, 2.4) });
    0.2126 * r + 0.7152 * g + 0.0722 * b
}

/// Draws an op over a color. A gradient counts as its second color, which is the stronger one.
fn blend(below: Rgb, op: &Op, is_dark: bool) -> Rgb {
    let Some(Fill::Solid(name) | Fill::Down(_, name) | Fill::Across(_, name)) = op.fill else { return below };
    let fill = color(name, is_dark);
    [0, 1, 2].map(|n| below[n] + (fill[n] - below[n]) * op.alpha)
}

/// The texts whose contrast is below 4.5:1. Texts on something that is down, and so dimmed, are exempt.
pub(super) fn low_contrast_texts(picture: &Picture) -> Vec<String> {
    let mut found = Vec::new();
    for (n, op) in picture.ops.iter().enumerate() {
        let Shape::Text { text, area, .. } = &op.shape else { continue };
        let covers = |op: &&Op| {
            matches!(op.shape, Shape::Box(..) | Shape::Circle(..)) && op.bounds().holds(area.center(), area.middle())
        };
        let behind: Vec<&Op> = picture.ops[..n].iter().filter(covers).collect();
        if behind.iter().any(|op| op.fill == Some(Fill::Solid("bg")) && op.alpha == 0.3) {
            continue;
        }
        for is_dark in [false, true] {
            let background = behind.iter().fold(color("stage", is_dark), |below, op| blend(below, op, is_dark));
            let (a, b) = (luminance(background) + 0.05, luminance(blend(background, op, is_dark)) + 0.05);
            if a.max(b) / a.min(b) < 4.5 {
                found.push(format!(
                    "{text}: {:.2} in the {} theme",
                    a.max(b) / a.min(b),
                    if is_dark { "dark" } else { "light" }
                ));
            }
        }
    }
    found
}

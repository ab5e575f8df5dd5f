//! Renders the catalog as HTML. A test stores the result in `www/errors/pages`, for both the app and the static pages.

use crate::{Cause, MESSAGES, Message, OTHER_CAUSES, Verdict, message};
use terrarium_base::format::markup::{Span, emphasis, escape_only, names};

/// The catalog's text never goes into an attribute, so its quotes stay as they are.
const ESCAPED: [char; 3] = ['&', '<', '>'];

/// Each client's keyword and name, in display order.
pub const CLIENTS: [(&str, &str); 8] = [
    ("broker", "Broker or controller"),
    ("java", "Java"),
    ("spring", "Spring"),
    ("librdkafka", "librdkafka <small>Python, Go, .NET, Node.js</small>"),
    ("kafkajs", "KafkaJS"),
    ("sarama", "Sarama"),
    ("kafka-python", "kafka-python"),
    ("aiokafka", "aiokafka"),
];

/// Renders the list of all messages.
pub fn index() -> String {
    let mut html =
        "<h1>Kafka error messages</h1>\n<p class=\"lead\">Find out what a message means, watch it happen, and fix \
        it. If your client words it differently, <a href=\"./?explain\">paste your log</a>.</p>\n"
            .to_owned();
    for verdict in [Verdict::ActNow, Verdict::NormalIfBrief, Verdict::Normal] {
        html += &format!("<h2 class=\"{}\">{}{}</h2>\n", verdict.keyword(), icon(verdict.icon()), verdict.label());
        html += "<ul class=\"error-list error-card\">\n";
        for message in MESSAGES.iter().filter(|message| message.verdict == verdict) {
            html += &format!("<li>{}<p>{}</p></li>\n", link(message), inline_markup(message.meaning().summary));
        }
        html += "</ul>\n";
    }
    html
}

/// Renders a message's page. Each `data-picture` element stands for the picture of a scenario.
pub fn article(message: &Message, lesson_title: impl Fn(&str) -> String) -> String {
    let (verdict, article) = (message.verdict, message.article());
    let has_several = article.causes.len() > 1;
    let command = |text| {
        format!(
            r#"<div class="error-command">{}<button class="btn line">{}<span>Copy</span></button></div>"#,
            samp(text),
            icon("copy")
        )
    };
    let lessons = article
        .lessons
        .iter()
        .map(|id| format!(r#"<a href="./?lesson={id}">{}</a>"#, inline_markup(&lesson_title(id))));
    let earlier = message.meaning().follows.iter().filter_map(|id| self::message(id)).map(link);
    let parts = [
        format!("<h1>{}</h1>", samp(message.title)),
        article.code.map(paragraph).unwrap_or_default(),
        format!(
            r#"<div class="error-verdict {}"><strong>{}{}</strong><p class="lead">{}</p></div>"#,
            verdict.keyword(),
            icon(verdict.icon()),
            verdict.label(),
            inline_markup(message.meaning().summary)
        ),
        "<h2>Wording in each client</h2>".into(),
        wording(message),
        format!("<h2>{}</h2>", if has_several { "Likely causes" } else { "Likely cause" }),
        cards(article.causes, |cause| scenario(cause, message.id)),
        format!("<h2>{}</h2>", if has_several { "Tell them apart" } else { "Confirm it" }),
        paragraph(article.check),
        article.command.map(command).unwrap_or_default(),
        cards(article.causes, |cause| cause.clue.map(samp).unwrap_or_default() + &paragraph(cause.sign)),
        paragraph(OTHER_CAUSES),
        "<h2>Fix it</h2>".into(),
        cards(article.causes, fixes),
        links("Often comes after", earlier.collect()),
        links("Lessons", lessons.collect()),
    ];
    parts.into_iter().filter(|part| !part.is_empty()).map(|part| part + "\n").collect()
}

fn wording(message: &Message) -> String {
    let mut html = "<dl class=\"error-wording error-card\">\n".to_owned();
    for (keyword, name) in CLIENTS {
        if let Some((_, text)) = message.article().wording.iter().find(|(client, _)| *client == keyword) {
            html += &format!("<div><dt>{name}</dt><dd>{}</dd></div>\n", samp(text));
        }
    }
    html + "</dl>"
}

fn cards(causes: &[Cause], content: impl Fn(&Cause) -> String) -> String {
    let mut html = "<div class=\"error-causes\">\n".to_owned();
    for (number, cause) in (1..).zip(causes) {
        let (title, content) = (inline_markup(cause.title), content(cause));
        html +=
            &format!("<section class=\"error-card\"><h3><i>{number}</i><span>{title}</span></h3>{content}</section>\n");
    }
    html + "</div>"
}

/// Messages share scenarios, so the links say which message to return to.
fn scenario(cause: &Cause, id: &str) -> String {
    let nearest =
        cause.nearest.map(|text| format!("<p><small><b>Nearest scenario.</b> {}</small></p>", inline_markup(text)));
    let (text, nearest, name, play) =
        (paragraph(cause.text), nearest.unwrap_or_default(), cause.scenario, icon("play"));
    format!(
        r#"{text}{nearest}
<div class="error-stage"><div aria-hidden="true" translate="no" data-picture="{name}"></div></div>
<div class="error-actions"><a class="btn line" href="./?cause={name}&amp;from={id}" data-play>{play}Play</a><a href="./?cause={name}&amp;tab=logs&amp;from={id}">Open in the sandbox</a></div>"#
    )
}

fn fixes(cause: &Cause) -> String {
    let fix = format!(r#"<h4 class="normal">{}The fix</h4>{}"#, icon("check"), paragraph(cause.fix));
    format!(r#"{fix}<h4 class="act-now">{}Tempting, but wrong</h4>{}"#, icon("x"), paragraph(cause.wrong_fix))
}

fn links(label: &str, links: String) -> String {
    if links.is_empty() { links } else { format!(r#"<p class="error-links">{label}: {links}</p>"#) }
}

fn link(message: &Message) -> String {
    format!(r#"<a href="error-{}.html">{}</a>"#, message.id, samp(message.title))
}

fn icon(name: &str) -> String {
    format!(r#"<svg class="i" width="16" height="16" aria-hidden="true"><use href="www/icons.svg#i-{name}"/></svg>"#)
}

fn samp(text: &str) -> String {
    format!(r#"<samp translate="no">{}</samp>"#, escape_only(text, &ESCAPED))
}

fn paragraph(text: &str) -> String {
    format!("<p>{}</p>", inline_markup(text))
}

/// Renders `` `code` `` and `**bold**`.
fn inline_markup(text: &str) -> String {
    let name = |span: Span<'_>| match span {
        Span::Name(name) => format!(r#"<code translate="no">{name}</code>"#),
        Span::Plain(text) | Span::New(text) => text.to_owned(),
    };
    let piece = |span: Span<'_>| match span {
        Span::New(text) => format!("<b>{}</b>", names(text).map(name).collect::<String>()),
        Span::Plain(text) | Span::Name(text) => names(text).map(name).collect(),
    };
    emphasis(&escape_only(text, &ESCAPED), "**").map(piece).collect()
}

//! A module's summary: its takeaways, terms, settings, one symptom, two questions, and the learner's results.

use super::{LearnView, handout, print_button};
use crate::browser::files::fetch_course_file;
use crate::browser::icons::icon;
use crate::session::{Phase, Session};
use crate::store::progress::lesson_route;
use crate::widgets::links::{link_to_next, module_title};
use crate::widgets::notices::reload_button;
use crate::widgets::terms::term_link;
use crate::widgets::text::plain_prose;
use std::rc::Rc;
use terrarium_course::{Next, Outline, Path, Question, Summary, Takeaway, lessons};
use terrarium_model::lesson::shuffled;
use terrarium_model::terms::term;
use yew::prelude::*;

/// The page.
pub(crate) fn summary(view: &LearnView, ctx: &Context<LearnView>, module: u32) -> Html {
    let module_lessons = || lessons().iter().filter(move |lesson| lesson.module() == Some(module));
    let mut names: Vec<&str> = Vec::new();
    for card in module_lessons().flat_map(|lesson| &lesson.terms).filter_map(|name| term(name)) {
        names.extend((!names.contains(&card.name)).then_some(card.name));
    }
    let terms = html! { <p class="terms">{ for names.into_iter().map(|name| term_link(name, name)) }</p> };
    let (progress, path) = (&view.progress, Path::from_keyword(ctx.props().route.path.as_deref()));
    let results = progress.results();
    let result = |lesson: &Outline| {
        let (class, label) = match results.iter().find(|result| result.id == lesson.id) {
            None => ("", "Not taken"),
            Some(result) if result.held => ("right", "Correct"),
            Some(_) if progress.was_certain(&lesson.id) => ("wrong", "Missed, though you were certain. Take it again."),
            Some(_) => ("wrong", "Missed"),
        };
        let title = plain_prose(&lesson.title);
        html! {
            <li>
                { ctx.props().shell.link(lesson_route(&lesson.id, path), "link", title) }
                <small {class}>
                    { label }
                    if progress.has_solved(&lesson.id) { <span class="right">{ " · Challenge solved" }</span> }
                </small>
            </li>
        }
    };
    let results = html! { <ul class="results">{ for module_lessons().map(result) }</ul> };
    html! {
        <div class="course summary">
            <main>
                <header class="heading">
                    <h1>{ format!("{module}. {}", module_title(module)) }</h1><p>{ "Summary" }</p>
                    { print_button("Print") }
                    { link_to_next(&ctx.props().shell, path, Next::Task(module), "btn big primary next") }
                </header>
                <Sheet key={module} {module} {terms} {results} />
            </main>
        </div>
    }
}

#[derive(PartialEq, Properties)]
struct Props {
    module: u32,
    terms: Html,
    results: Html,
}

enum Msg {
    Loaded(Result<String, String>),
    /// The lesson that's being drawn may have advanced.
    Changed,
    /// A question, and the chosen answer.
    Answer(usize, usize),
}

/// What comes from the summary's file. It runs each takeaway's lesson once, to draw its still image.
struct Sheet {
    summary: Result<Summary, String>,
    session: Rc<Session>,
    stills: Vec<Html>,
    /// The chosen answers, by question.
    chosen: Vec<Option<usize>>,
}

impl Component for Sheet {
    type Message = Msg;
    type Properties = Props;

    fn create(ctx: &Context<Self>) -> Self {
        let (session, link, loaded) = (Session::for_lessons(), ctx.link().clone(), ctx.link().callback(Msg::Loaded));
        session.listen(move |_| link.send_message(Msg::Changed));
        fetch_course_file(&format!("module-{}.summary", ctx.props().module), move |text| loaded.emit(text));
        Self { summary: Err("Loading…".into()), session, stills: Vec::new(), chosen: Vec::new() }
    }

    fn update(&mut self, _: &Context<Self>, msg: Msg) -> bool {
        match msg {
            Msg::Loaded(text) => {
                self.summary = text.and_then(|text| Summary::parse(&terrarium_course::with_titles(&text)));
                self.chosen.resize(self.summary.as_ref().map_or(0, |it| it.questions.len()), None);
                self.run_next();
            }
            Msg::Changed => return self.draw().is_some() || matches!(self.session.phase(), Phase::Failed(_)),
            Msg::Answer(question, answer) => self.chosen[question] = Some(answer),
        }
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let summary = match &self.summary {
            Ok(summary) => summary,
            Err(message) => return html! { <p class="notice" role="status">{ message }</p> },
        };
        let takeaway = |(n, takeaway): (usize, &Takeaway)| {
            html! {
                <li><div>{ self.stills.get(n).cloned() }</div><p>{ plain_prose(&takeaway.text) }</p></li>
            }
        };
        let setting = |[name, rest @ ..]: &[String; 4]| {
            html! {
                <tr>
                    <th scope="row"><code translate="no">{ name }</code></th>
                    { for rest.iter().map(|cell| html! { <td>{ plain_prose(cell) }</td> }) }
                </tr>
            }
        };
        html! {
            <>
                if let Phase::Failed(message) = self.session.phase() {
                    <div class="notice failure" role="alert"><p>{ message }</p>{ reload_button("btn line") }</div>
                }
                <ol class="takeaways" aria-label="Takeaways">
                    { for summary.takeaways.iter().enumerate().map(takeaway) }
                </ol>
                <div class="columns">
                    <section>
                        <h2>{ "Settings" }</h2>
                        <table>
                            <thead>
                                <tr>
                                    {
                                        for ["Setting", "Owner", "Default", "When to change it"]
                                            .map(|name| html! { <th scope="col">{ name }</th> })
                                    }
                                </tr>
                            </thead>
                            <tbody>{ for summary.settings.iter().map(setting) }</tbody>
                        </table>
                        <h2>{ "New terms" }</h2>{ ctx.props().terms.clone() }
                    </section>
                    <section>
                        <h2>{ "Check yourself" }</h2>
                        {
                            for summary
                                .questions
                                .iter()
                                .enumerate()
                                .map(|(n, question)| self.question(ctx, n, question))
                        }
                    </section>
                    <section>
                        <h2>{ "When it goes wrong" }</h2>
                        <p>{ plain_prose(&summary.symptom) }</p>
                        <pre translate="no" class="logged">{ &summary.log }</pre>
                        <pre translate="no">{ &summary.command }</pre>
                        <h2>{ "Your predictions" }</h2>{ ctx.props().results.clone() }
                    </section>
                </div>
            </>
        }
    }
}

impl Sheet {
    /// The first takeaway that has no still image yet.
    fn pending(&self) -> Option<&Takeaway> {
        self.summary.as_ref().ok()?.takeaways.get(self.stills.len())
    }

    fn run_next(&self) {
        if let Some(takeaway) = self.pending() {
            self.session.start_lesson(&takeaway.lesson, 1, true);
        }
    }

    /// Goes to the pending takeaway's step, and draws it once it's there.
    fn draw(&mut self) -> Option<()> {
        let lesson = self.session.lesson().filter(|_| self.session.is_lesson_open() && !self.session.is_seeking())?;
        let step = self.pending()?.step;
        let key = self.session.with_player(|player| Some(player.tour()?.steps.get(step)?.key))??;
        if self.session.playhead() < key.0 as f64 {
            self.session.pause_at(key);
            return None;
        }
        self.stills.push(self.session.with_player(|player| handout::picture(player, &lesson, false))?);
        self.run_next();
        Some(())
    }

    fn question(&self, ctx: &Context<Self>, n: usize, question: &Question) -> Html {
        let answer = |index: usize| {
            let (text, is_right) = &question.answers[index];
            let is_chosen = self.chosen[n] == Some(index);
            html! {
                <button
                    class={is_chosen.then_some(if *is_right { "right" } else { "wrong" })}
                    aria-pressed={is_chosen.to_string()}
                    onclick={ctx.link().callback(move |_| Msg::Answer(n, index))}
                >
                    if is_chosen { { icon(if *is_right { "check" } else { "x" }, 14) } }
                    <span>{ plain_prose(text) }</span>
                </button>
            }
        };
        let feedback = |index: usize| match question.answers[index].1 {
            true => html! { <><b>{ "Correct! " }</b>{ plain_prose(&question.explanation) }</> },
            false => html! { <b>{ "Not quite. Try another answer." }</b> },
        };
        html! {
            <div class="quiz">
                <p>{ plain_prose(&question.text) }</p>
                { for shuffled(&question.text, 1, question.answers.len()).into_iter().map(answer) }
                <p role="status">{ self.chosen[n].map(feedback) }</p>
            </div>
        }
    }
}

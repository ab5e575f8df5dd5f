//! The page for teachers: their classes, each with its playlist, its links, and its results.

mod catalog;
mod controls;
mod exporting;
mod guide;
pub(crate) mod importing;
mod managing;
mod order;
mod results;
mod sharing;

use crate::browser::{clipboard, dom, files, url};
use crate::store::{classes, custom_lessons, playlist};
use crate::widgets::cluster::Action;
use crate::widgets::shell::{Shell, ViewProps};
use gloo::events::EventListener;
use managing::ClassAction;
use std::rc::Rc;
use terrarium_course::gradebook::Gradebook;
use terrarium_course::{ClassPlan, MAX_PLAYLIST_ITEMS};
use terrarium_model::route::View;
use yew::prelude::*;

/// A text field.
#[derive(Clone, PartialEq)]
pub(crate) enum Field {
    Search,
    Title,
    ShortLink,
    Address,
    Codes,
    /// A text slide's text.
    Slide(String),
    /// The speaker notes for an item.
    Notes(String),
}

#[derive(Clone)]
pub(crate) enum Msg {
    Class(ClassAction),
    Type(Field, String),
    /// Add an item, or remove it.
    Pick(String),
    /// Move an item to a position.
    Move(String, usize),
    /// Start or stop dragging an item.
    Drag(Option<String>),
    AddSlide,
    /// Turn one of the class's options on or off.
    Option(&'static str),
    /// Open or close a part of the page. See [`Teach::expanded`].
    Expand(String),
    Focus(&'static str),
    UseAddress,
    Copy(String),
    Copied(String),
    /// The user has copied a link from its field.
    CopiedFromField(String),
    /// Open the lesson maker with this template. Without one, it records the sandbox.
    WriteLesson(Option<&'static str>),
    /// Open the lesson maker with this source.
    Draft(String),
    /// Open one of the class's lessons in the lesson maker.
    Edit(String),
    /// A lesson's ID and its downloaded file.
    Source(String, String),
    /// Each file's name and text. Pasted text has no name, and a file that can't be read has no text.
    Receive(Vec<(String, Option<String>)>),
    Download(exporting::File),
}

pub(crate) struct Teach {
    shell: Shell,
    send: Callback<Msg>,
    /// The open class, without the items that this browser no longer has.
    class: ClassPlan,
    gradebook: Gradebook,
    search: String,
    address: String,
    address_error: &'static str,
    codes: String,
    /// What happened to the results that were added last: a summary, and then each problem.
    import_messages: Vec<String>,
    /// The names of the open catalog sections, item editors, and other parts that start closed.
    expanded: Vec<String>,
    dragged: Option<String>,
    copied: String,
    /// The files of the built-in lessons, by ID. A file is empty while it's downloading.
    sources: Vec<(String, Rc<str>)>,
    /// The selector of the element to focus after rendering.
    focus: Option<String>,
    _listeners: [EventListener; 4],
}

impl Component for Teach {
    type Message = Msg;
    type Properties = ViewProps;

    fn create(ctx: &Context<Self>) -> Self {
        let (ViewProps { route, shell, .. }, send) = (ctx.props(), ctx.link().callback(|msg: Msg| msg));
        let mut view = Self {
            shell: shell.clone(),
            _listeners: importing::listeners(&send),
            send,
            class: ClassPlan::default(),
            gradebook: Gradebook::default(),
            search: String::new(),
            address: if url::is_local() { String::new() } else { url::public_page() },
            address_error: "",
            codes: String::new(),
            import_messages: Vec::new(),
            expanded: Vec::new(),
            dragged: None,
            copied: String::new(),
            sources: Vec::new(),
            focus: None,
        };
        custom_lessons::reload();
        view.open(None);
        if let Some(name) = route.extra_param(playlist::ADD_PARAMETER) {
            view.pick(&name);
            shell.visit(View::Teach);
        }
        importing::import_from_url(&view.send);
        importing::import_dropped_files(&view.send);
        view
    }

    fn update(&mut self, _: &Context<Self>, msg: Msg) -> bool {
        match msg {
            Msg::Class(action) => self.on_class_action(action),
            Msg::Type(field, text) => self.set(field, text),
            Msg::Pick(item) if self.class.items.contains(&item) => self.remove(&item),
            Msg::Pick(_) | Msg::AddSlide if self.class.items.len() >= MAX_PLAYLIST_ITEMS => {
                self.shell.show_error(format!("A playlist can have at most {MAX_PLAYLIST_ITEMS} items."));
            }
            Msg::Pick(item) => self.pick(&item),
            Msg::Move(item, to) => self.move_item(&item, to),
            Msg::Drag(item) => self.dragged = item,
            Msg::AddSlide => {
                let mut name = String::new();
                self.edit(&mut |class| name = class.add_slide());
                self.expanded.push(name);
                self.focus = Some(".t-item:last-child textarea".into());
            }
            Msg::Option(option) => self.edit(&mut |class| class.toggle(option)),
            Msg::Expand(part) if self.is_expanded(&part) => self.expanded.retain(|other| *other != part),
            Msg::Expand(part) => {
                self.focus = match self.class.items.iter().position(|item| *item == part) {
                    Some(index) => Some(order::row_selector(index) + " textarea"),
                    None => (part == guide::STARTERS).then(|| ".dialog button".into()),
                };
                self.expanded.push(part);
            }
            Msg::Focus(selector) => self.focus = Some(selector.into()),
            Msg::UseAddress => self.address_error = url::set_public_page(&self.address).err().unwrap_or_default(),
            Msg::Copy(text) => {
                self.assign_if_homework(&text);
                self.copy(text);
            }
            Msg::CopiedFromField(link) => self.assign_if_homework(&link),
            Msg::Copied(text) => self.copied = text,
            Msg::WriteLesson(None) => self.shell.inboxes.sandbox.send(Action::RecordLesson),
            Msg::WriteLesson(Some(template)) => {
                let (send, shell) = (self.send.clone(), self.shell.clone());
                files::fetch_static_file(&format!("teach/{template}.lesson"), move |text| match text {
                    Ok(text) => send.emit(Msg::Draft(text)),
                    Err(message) => shell.show_error(message),
                });
            }
            Msg::Draft(text) => self.open_maker(custom_lessons::add_draft(&text)),
            // Editing a lesson from a link or a file makes a copy, which takes its place.
            Msg::Edit(item) if custom_lessons::is_received(&item) => {
                self.open_maker(custom_lessons::add(&custom_lessons::text(&item).unwrap_or_default()))
            }
            Msg::Edit(item) => self.open_maker(item),
            Msg::Source(id, text) => self.sources.insert(0, (id, text.into())),
            Msg::Receive(sources) => self.receive(sources),
            Msg::Download(file) => {
                if matches!(file, exporting::File::Link { is_homework: true }) {
                    self.assign();
                }
                self.download(file);
            }
        }
        true
    }

    fn view(&self, _: &Context<Self>) -> Html {
        let parts = [
            self.class_bar(),
            self.catalog(),
            self.order(),
            self.share(),
            self.homework(),
            self.handout(),
            self.embed(),
            self.results(),
            self.guide(),
        ];
        html! {
            <div class="course teach">
                <main>
                    <h1>{ "Teach with Kafka Terrarium" }</h1>
                    <p class="t-lead">{ "Pick lessons and share one link. Students don’t need an account." }</p>
                    { for parts }
                </main>
                { self.starters_dialog() }
            </div>
        }
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        self.download_sources();
        if let Some(selector) = self.focus.take() {
            dom::focus(&selector);
        }
    }
}

impl Teach {
    /// Shows a class, or the one that was open last.
    fn open(&mut self, id: Option<u32>) {
        self.show(&classes::open(id));
    }

    fn show(&mut self, class: &ClassPlan) {
        let old = std::mem::replace(&mut self.class, class.clone());
        self.class.items.retain(|item| class.slide(item).is_some() || custom_lessons::heading(item).is_some());
        if class.results != old.results {
            self.gradebook = Gradebook::from_results(&class.results);
        }
        if class.id != old.id {
            self.import_messages.clear();
            self.expanded = self.used_sections();
        }
    }

    fn edit(&mut self, edit: &mut dyn FnMut(&mut ClassPlan)) {
        classes::update(self.class.id, edit);
        self.open(Some(self.class.id));
    }

    /// Adds an item. It replaces any other version of the same lesson, because students can have only one.
    fn pick(&mut self, item: &str) {
        let id = playlist::shared_name(item);
        self.edit(&mut |class| {
            class.rename_items(&|other| if playlist::shared_name(other) == id { item } else { other }.to_owned());
            class.add(item);
        });
    }

    fn open_maker(&mut self, name: String) {
        self.pick(&name);
        self.shell.visit(View::Make(name));
    }

    fn set(&mut self, field: Field, text: String) {
        match field {
            Field::Search => self.search = text,
            Field::Address => self.address = text,
            Field::Codes => self.codes = text,
            Field::Title => self.edit(&mut |class| class.title.clone_from(&text)),
            Field::ShortLink => self.edit(&mut |class| class.short_link.clone_from(&text)),
            Field::Slide(item) => self.edit(&mut |class| class.set_slide(&item, &text)),
            Field::Notes(item) => self.edit(&mut |class| class.set_note(&item, &text)),
        }
    }

    fn is_expanded(&self, part: &str) -> bool {
        self.expanded.iter().any(|other| other == part)
    }

    fn copy(&self, text: String) {
        let (send, shell) = (self.send.clone(), self.shell.clone());
        wasm_bindgen_futures::spawn_local(async move {
            match clipboard::copy(&text).await {
                true => {
                    send.emit(Msg::Copied(text));
                    gloo::timers::future::TimeoutFuture::new(4_000).await;
                    send.emit(Msg::Copied(String::new()));
                }
                false => shell.show_error("This browser blocked copying. Select the text and copy it yourself.".into()),
            }
        });
    }
}

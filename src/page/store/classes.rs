//! The teacher's classes. They're stored only in this browser.

use crate::browser::{local_storage, persistent_storage};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_course::ClassPlan;
use terrarium_model::route::Route;

const CLASSES_KEY: &str = "terrarium-classes";

/// The ID of the class that the Teach page shows.
const OPEN_CLASS_KEY: &str = "terrarium-open-class";

/// The URL parameter with the ID of the class that's being presented.
pub(crate) const PARAMETER: &str = "plan";

thread_local! {
    static ALL: RefCell<Vec<Rc<ClassPlan>>> = RefCell::new(local_storage::get(CLASSES_KEY).unwrap_or_default());
    static IS_UNSTORED: Cell<bool> = const { Cell::new(false) };
}

/// Reads the classes again, because another tab may have written to them.
fn latest() -> Vec<Rc<ClassPlan>> {
    local_storage::get(CLASSES_KEY).filter(|_| !is_unstored()).unwrap_or_else(all)
}

fn modify(change: &mut dyn FnMut(&mut Vec<Rc<ClassPlan>>)) {
    let mut classes = latest();
    change(&mut classes);
    if classes.iter().any(|class| !class.is_untouched()) {
        persistent_storage::request_once();
    }
    IS_UNSTORED.set(!local_storage::set(CLASSES_KEY, &classes));
    ALL.set(classes);
}

/// Returns `true` if the browser didn't store the last change, which then lasts only until the page closes.
pub(crate) fn is_unstored() -> bool {
    IS_UNSTORED.get()
}

pub(crate) fn all() -> Vec<Rc<ClassPlan>> {
    ALL.with_borrow(Vec::clone)
}

pub(crate) fn get(id: u32) -> Option<Rc<ClassPlan>> {
    ALL.with_borrow(|all| all.iter().find(|class| class.id == id).cloned())
}

/// Returns the class that a route presents, if this browser has it.
pub(crate) fn for_route(route: &Route) -> Option<Rc<ClassPlan>> {
    get(route.extra_param(PARAMETER)?.parse().ok()?)
}

/// Returns an empty class that isn't stored yet.
#[expect(clippy::disallowed_methods, reason = "the ID must differ between browsers")]
pub(crate) fn new() -> ClassPlan {
    ClassPlan::new(getrandom::u32().unwrap_or_default())
}

/// Opens the class with this ID, or else the one that was open last. There's always at least one.
pub(crate) fn open(id: Option<u32>) -> Rc<ClassPlan> {
    modify(&mut |classes| {
        if classes.is_empty() {
            classes.push(Rc::new(if local_storage::get::<u32>(OPEN_CLASS_KEY).is_none() {
                from_single_playlist()
            } else {
                new()
            }));
        }
    });
    let class = id.or_else(|| local_storage::get(OPEN_CLASS_KEY)).and_then(get).unwrap_or_else(|| all()[0].clone());
    if !is_unstored() {
        local_storage::set(OPEN_CLASS_KEY, class.id);
    }
    class
}

/// Returns a class as another tab has left it. This writes nothing, or two tabs would keep notifying each other.
pub(crate) fn reload(id: u32) -> Rc<ClassPlan> {
    ALL.set(latest());
    get(id).unwrap_or_else(|| open(None))
}

/// Makes a class from the playlist and the results that were stored before there were classes.
fn from_single_playlist() -> ClassPlan {
    let results = local_storage::get("terrarium-class-results").unwrap_or_default();
    let mut class = ClassPlan { id: new().id, results, ..local_storage::get("terrarium-playlist").unwrap_or_else(new) };
    class.rename_items(&str::to_owned);
    class
}

/// Stores a class, and returns its ID. If another class has that ID, this one gets a new ID.
pub(crate) fn add(mut class: ClassPlan) -> u32 {
    modify(&mut |classes| {
        if classes.iter().any(|other| other.id == class.id) {
            class.id = new().id;
        }
        classes.push(Rc::new(class.clone()));
    });
    class.id
}

pub(crate) fn update(id: u32, edit: &mut dyn FnMut(&mut ClassPlan)) {
    modify(&mut |classes| {
        if let Some(class) = classes.iter_mut().find(|class| class.id == id) {
            edit(Rc::make_mut(class));
        }
    });
}

pub(crate) fn remove(id: u32) {
    modify(&mut |all| all.retain(|class| class.id != id));
}

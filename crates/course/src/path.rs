//! The paths through the course, which decide what comes after a lesson.

use crate::{ExamKind, Outline, lessons, modules};

/// The parts of the core path, each with its lessons.
pub const CORE_PARTS: [(&str, [&str; 4]); 3] = [
    ("The basics", ["1.0", "1.2", "1.5", "2.1"]),
    ("Keys and groups", ["2.2", "3.1", "3.3", "3.4"]),
    ("When things break", ["4.2", "5.7", "6.1", "7.4"]),
];

/// A sequence of lessons.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Path {
    /// Every lesson, with a summary after each module.
    #[default]
    Full,
    /// "Kafka in an hour".
    Core,
    /// The track for application developers.
    Build,
    /// The track for operators.
    Run,
}

/// What follows a lesson.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Next {
    Lesson(&'static Outline),
    /// The summary of a module.
    Summary(u32),
    /// The open task of a module, which follows its summary.
    Task(u32),
    Exam(ExamKind),
}

impl Path {
    /// Returns the path with this keyword, or the full course for anything else.
    pub fn from_keyword(keyword: Option<&str>) -> Self {
        [Self::Core, Self::Build, Self::Run].into_iter().find(|path| path.keyword() == keyword).unwrap_or_default()
    }

    /// Returns the path's URL keyword.
    pub fn keyword(self) -> Option<&'static str> {
        [None, Some("core"), Some("build"), Some("run")][self as usize]
    }

    pub fn title(self) -> &'static str {
        ["The full course", "Kafka in an hour", "Build an application", "Run a cluster"][self as usize]
    }

    /// Returns the path's lessons in order.
    pub fn lessons(self) -> Vec<&'static Outline> {
        // A number without a dot is a whole module. Both tracks build on the core path.
        let parts: Vec<&str> = match self {
            Self::Full => return lessons().iter().collect(),
            Self::Core => CORE_PARTS.iter().flat_map(|(_, ids)| *ids).collect(),
            Self::Build => vec!["11.1", "11.2", "3.5", "3.7", "3.9", "4", "5", "11.4", "11.5", "11.10", "10"],
            Self::Run => vec!["2.6", "6", "7", "8", "9", "12"],
        };
        let matching = |part: &'static str| {
            lessons().iter().filter(move |lesson| lesson.id == part || lesson.module() == part.parse().ok())
        };
        parts.into_iter().flat_map(matching).collect()
    }

    /// Returns the title and the lessons of the list that gives a lesson its position: this path, or else its module.
    pub fn containing_list(self, id: &str) -> Option<(&'static str, Vec<&'static Outline>)> {
        let path_list = (self != Self::Full).then(|| (self.title(), self.lessons()));
        let mut lists = path_list.into_iter().chain(modules().into_iter().map(|module| (module.title, module.lessons)));
        lists.find(|(_, lessons)| lessons.iter().any(|lesson| lesson.id == id))
    }

    /// Returns a lesson's position in [`Self::containing_list`], counted from 1, and the length of that list.
    pub fn position(self, id: &str) -> Option<(usize, usize)> {
        let (_, lessons) = self.containing_list(id)?;
        Some((lessons.iter().position(|lesson| lesson.id == id)? + 1, lessons.len()))
    }

    /// Returns whether a learner who finishes this path has taken a lesson.
    pub fn covers(self, id: &str) -> bool {
        [self, Self::Core].iter().any(|path| path.lessons().iter().any(|lesson| lesson.id == id))
    }

    /// Returns the assessment at its end.
    pub fn exam(self) -> ExamKind {
        ExamKind::from_keyword(self.keyword().unwrap_or_default())
    }

    /// Returns what follows a lesson. A lesson that isn't on this path continues along the full course.
    pub fn after(self, id: &str) -> Option<Next> {
        let path_lessons = self.lessons();
        let Some(index) = path_lessons.iter().position(|lesson| lesson.id == id) else {
            return (self != Self::Full).then(|| Self::Full.after(id)).flatten();
        };
        let (module, next) = (path_lessons[index].module()?, path_lessons.get(index + 1).copied());
        let members = || lessons().iter().filter(|lesson| lesson.module() == Some(module));
        let ends_module = members().next_back() == Some(path_lessons[index])
            && members().all(|lesson| path_lessons.contains(&lesson));
        Some(if ends_module { Next::Summary(module) } else { self.lesson_or_exam(next) })
    }

    /// Returns what follows a module's open task.
    pub fn after_module(self, module: u32) -> Next {
        let path_lessons = self.lessons();
        let last = path_lessons.iter().rposition(|lesson| lesson.module() == Some(module));
        last.map_or(Next::Exam(self.exam()), |index| self.lesson_or_exam(path_lessons.get(index + 1).copied()))
    }

    fn lesson_or_exam(self, next: Option<&'static Outline>) -> Next {
        next.map_or(Next::Exam(self.exam()), Next::Lesson)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lesson;

    #[test]
    fn next_follows_the_path_that_the_learner_is_on() {
        let to = |id| Some(Next::Lesson(lesson(id).unwrap()));
        assert_eq!((Path::Core.after("1.2"), Path::Full.after("1.2")), (to("1.5"), to("1.3")));
        assert_eq!((Path::Core.after("1.5"), Path::Full.after("1.5")), (to("2.1"), Some(Next::Summary(1))));
        assert_eq!(Path::Core.after("7.4"), Some(Next::Exam(ExamKind::Core)));
        assert_eq!((Path::Build.after("3.9"), Some(Path::Build.after_module(5))), (to("4.1"), to("11.4")));
        assert_eq!(Path::Run.after_module(12), Next::Exam(ExamKind::Run));
        assert_eq!((Path::Run.after("2.1"), Path::Run.after("my-1")), (to("2.2"), None));
    }

    #[test]
    fn a_position_counts_along_the_path_or_else_the_module() {
        assert_eq!(
            [Path::Core, Path::Full, Path::Run].map(|path| path.position("1.5")),
            [(3, 12), (5, 5), (5, 5)].map(Some)
        );
        assert_eq!((Path::Full.position("3.6"), Path::Full.position("my-1")), (Some((2, 7)), None));
    }

    #[test]
    fn the_core_path_takes_an_hour() {
        let lessons = Path::Core.lessons();
        assert_eq!((lessons.len(), lessons.iter().map(|lesson| lesson.minutes).sum::<u32>()), (12, 60));
    }
}

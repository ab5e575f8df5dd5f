//! The files that a teacher can download.

use super::Teach;
use super::catalog::heading;
use crate::browser::{download, files, url};
use crate::store::{custom_lessons, playlist};
use terrarium_course::ClassFile;
use terrarium_course::scorm::{self, escaped};
use terrarium_model::lesson::file_name;
use terrarium_model::route::{Route, View};

/// The single-file page's name inside a SCORM package.
const PAGE: &str = "kafka-terrarium.html";

#[derive(Clone, Copy)]
pub(crate) enum File {
    Class,
    /// A small web page that opens the playlist. Browsers accept much longer links than chat apps do.
    Link {
        is_homework: bool,
    },
    Csv {
        is_homework: bool,
    },
    Scorm,
}

impl Teach {
    pub(super) fn download(&self, file: File) {
        let name = |extension: &str| file_name(&self.class.name()).replace(".lesson", extension);
        let (extension, text) = match file {
            File::Class => {
                let (mut class, lessons) = (self.class.clone(), playlist::custom_texts(&self.class.items));
                class.rename_items(&playlist::shared_name);
                let file = ClassFile { version: ClassFile::VERSION, class, lessons };
                (".class.json", serde_json::to_string(&file).expect("a class is plain data"))
            }
            File::Link { is_homework } => {
                (if is_homework { "-homework.html" } else { ".html" }, self.link_page(is_homework))
            }
            File::Csv { is_homework } => {
                // In locales with a decimal comma, spreadsheets expect semicolons.
                let has_comma = js_sys::Object::to_locale_string(&js_sys::Number::from(1.5)).includes(",", 0);
                let csv = self.report(is_homework).csv(if has_comma { ';' } else { ',' });
                (if is_homework { "-homework.csv" } else { "-results.csv" }, csv)
            }
            File::Scorm => return self.download_package(name("-scorm.zip")),
        };
        download::save_bytes(&name(extension), text.as_bytes());
    }

    fn link_page(&self, is_homework: bool) -> String {
        let link = escaped(&playlist::shared_link(&self.class.route(is_homework)));
        let title = escaped(&self.class.name());
        format!(
            "<!doctype html><meta charset=\"utf-8\"><title>{title}</title><a href=\"{link}\">Open “{title}”</a>\n\
             <script>location.replace(document.links[0].href)</script>\n"
        )
    }

    fn download_package(&self, name: String) {
        let page = url::single_file();
        let (mut lessons, mut links) = (Vec::new(), String::new());
        for item in self.class.items.iter().filter(|item| self.class.slide(item).is_none()) {
            let has_challenge = self.class.is_enabled("challenges")
                && custom_lessons::text(item).is_none_or(|text| text.contains("\ntask "));
            let rest = Vec::from_iter((playlist::is_lesson(item) && !has_challenge).then(|| "skip=challenges".into()));
            let (query, fragment) =
                playlist::portable(&Route { embed: true, rest, ..View::Lesson(item.clone()).into() });
            let address = if page.is_some() { PAGE.into() } else { url::public_page() };
            links += &format!("\"{item}\":\"{address}{query}{fragment}\",");
            lessons.push((item.clone(), heading(item).0));
        }
        let manifest =
            scorm::manifest("kafka-terrarium-playlist", &self.class.name(), &lessons, page.as_ref().map(|_| PAGE));
        let (shell, link_page) = (self.shell.clone(), self.link_page(false));
        wasm_bindgen_futures::spawn_local(async move {
            match package(&link_page, &manifest, links.trim_end_matches(','), page).await {
                Some(zip) => download::save_bytes(&name, &zip),
                None => shell.show_error(
                    "Cannot download the files for the package. Check your connection and try again.".into(),
                ),
            }
        });
    }
}

/// Downloads a package's other files, and zips them. `page` is the URL of the single-file page.
async fn package(link_page: &str, manifest: &str, links: &str, page: Option<String>) -> Option<Vec<u8>> {
    let wrapper =
        files::fetch_static_text("teach/scorm.html").await?.replace("LINKS = {}", &format!("LINKS = {{{links}}}"));
    let page = match page {
        Some(url) => Some(files::fetch_text(&url).await?),
        None => None,
    };
    let texts = [(scorm::PLAYLIST, link_page), (scorm::MANIFEST, manifest), (scorm::LESSON, &wrapper)];
    let mut entries = Vec::from(texts.map(|(name, text)| (name, text.as_bytes())));
    entries.extend(page.as_ref().map(|page| (PAGE, page.as_bytes())));
    scorm::zip(&entries)
}

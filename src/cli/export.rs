//! `terrarium export`: writes a session as a Docker setup or as a test.

use super::arguments::ExportArguments;
use super::run::{name_of, session_of};
use super::{Console, Status};
use crate::export::{File, export};
use std::path::Path;
use terrarium_sim::session::limits;

pub(super) fn run(arguments: &ExportArguments, console: &mut Console<'_>) -> Status {
    match attempt(arguments, console) {
        Ok(()) => Status::Good,
        Err(message) => {
            console.err(&format!("{message}\n"));
            Status::Wrong
        }
    }
}

fn attempt(arguments: &ExportArguments, console: &mut Console<'_>) -> Result<(), String> {
    let ExportArguments { file, format, folder, seed } = arguments;
    let (mut session, is_script) = session_of(file, *seed, console)?;
    if is_script {
        while !limits::run_some_lines(&mut session) {
            session.take_trace();
        }
        if let Some(error) = session.stopped() {
            return Err(error.in_file(&name_of(file)));
        }
    }
    let files = export(&session, *format);
    write(folder, &files)?;
    let names: Vec<&str> = files.iter().map(|file| file.name.as_str()).collect();
    console.out(&format!(
        "Wrote {} to {}. In that directory, run: {}\n",
        names.join(" and "),
        folder.display(),
        format.command()
    ));
    Ok(())
}

/// Writes all the files, or none if any would overwrite a different file, such as the user's own `docker-compose.yml`.
#[expect(clippy::disallowed_methods, reason = "the command line writes the export to files")]
fn write(folder: &Path, files: &[File]) -> Result<(), String> {
    for File { name, text } in files {
        let path = folder.join(name);
        if std::fs::read(&path).is_ok_and(|there| there != text.as_bytes()) {
            return Err(format!(
                "terrarium: {} already exists: remove it, or choose another directory with --to",
                path.display()
            ));
        }
    }
    let all = || {
        std::fs::create_dir_all(folder)?;
        files.iter().try_for_each(|file| std::fs::write(folder.join(&file.name), &file.text))
    };
    all().map_err(|error| format!("terrarium: cannot write to {}: {error}", folder.display()))
}

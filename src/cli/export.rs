//! `terrarium export`: writes a session as a Docker setup or as a test.

use super::arguments::ExportArguments;
use super::run::{display_name, open_session};
use super::{Console, Status};
use std::path::Path;
use terrarium_model::link::File;
use terrarium_sim::session::limits;
use terrarium_teach::export::export;

pub(super) fn run(arguments: &ExportArguments, console: &mut Console<'_>) -> Status {
    match try_run(arguments, console) {
        Ok(()) => Status::Good,
        Err(message) => console.reject(&message),
    }
}

fn try_run(arguments: &ExportArguments, console: &mut Console<'_>) -> Result<(), String> {
    let ExportArguments { file, format, folder, seed } = arguments;
    let (mut session, is_script) = open_session(file, *seed, console)?;
    if is_script {
        while !limits::run_some_lines(&mut session) {
            session.take_trace();
        }
        if let Some(error) = session.stopped() {
            return Err(error.in_file(&display_name(file)));
        }
    }
    let files = export(&session, *format);
    write_files(folder, &files)?;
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
fn write_files(directory: &Path, files: &[File]) -> Result<(), String> {
    for File { name, text } in files {
        let path = directory.join(name);
        if std::fs::read(&path).is_ok_and(|existing| existing != text.as_bytes()) {
            return Err(format!(
                "terrarium: {} already exists: remove it, or choose another directory with --to",
                path.display()
            ));
        }
    }
    let write_all = || {
        std::fs::create_dir_all(directory)?;
        files.iter().try_for_each(|file| std::fs::write(directory.join(&file.name), &file.text))
    };
    write_all().map_err(|error| format!("terrarium: cannot write to {}: {error}", directory.display()))
}

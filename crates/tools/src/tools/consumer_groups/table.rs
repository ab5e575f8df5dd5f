//! Prints tables like the tool's `printf` calls: each row starts with a newline, and all columns but the last are
//! padded.

use super::super::java::padded;
use super::super::out::Out;

/// The placeholder for a missing value.
pub(super) const MISSING: &str = "-";

pub(super) fn print_row(widths: &[usize], cells: &[String], out: &mut Out) {
    let line: Vec<String> = widths.iter().zip(cells).map(|(width, cell)| padded(cell, *width)).collect();
    out.print(format_args!("\n{}", line.join(" ")));
}

pub(super) fn or_missing<T: ToString>(value: Option<T>) -> String {
    value.map_or(MISSING.to_owned(), |value| value.to_string())
}

pub(super) fn titles(titles: &[&str]) -> Vec<String> {
    titles.iter().map(|title| (*title).to_owned()).collect()
}

/// Returns the width of the widest cell, but no less than `min_width`.
pub(super) fn column_width<'a>(min_width: usize, cells: impl Iterator<Item = &'a str>) -> usize {
    cells.map(str::len).fold(min_width, usize::max)
}

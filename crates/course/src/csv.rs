//! Writes CSV that spreadsheets read correctly.

/// Joins rows into a file.
pub(crate) fn write(rows: &[Vec<String>], separator: char) -> String {
    // Excel needs the byte order mark to read the file as UTF-8.
    let mut file = String::from('\u{feff}');
    for row in rows {
        let fields: Vec<String> = row.iter().map(|field| escaped(field)).collect();
        file += &fields.join(separator.encode_utf8(&mut [0; 4]));
        file += "\r\n";
    }
    file
}

/// Prefixes text such as `007` or `1-3` with an apostrophe, so that a spreadsheet doesn't turn it into a number or a date.
pub(crate) fn as_text(name: &str) -> String {
    let is_number = name.contains(|c: char| c.is_ascii_digit()) && !name.contains(char::is_alphabetic);
    if is_number { format!("'{name}") } else { name.to_owned() }
}

/// Quotes a CSV field, and adds an apostrophe if a spreadsheet would run it as a formula. Every field needs this, including
/// the header: names, times, and lesson IDs all come from the learners' files.
pub(crate) fn escaped(text: &str) -> String {
    let is_formula = text.trim_start().starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠']);
    let guard = if is_formula || text.starts_with(char::is_control) { "'" } else { "" };
    format!("\"{guard}{}\"", text.replace('"', "\"\""))
}

//! The shell utilities that tutorials use with Kafka's tools, as in `… | grep orders` or `echo … > FILE`.

use super::cursor::Word;
use super::error::Error;
use super::jq::Jq;
use crate::base::syntax::commands::SHELL_PROGRAMS;
use crate::base::{Files, Sort};
use crate::tools::ToolOutput;
use std::ops::RangeInclusive;

/// A shell utility and its parsed arguments.
#[derive(Clone, Debug, PartialEq)]
pub struct Program {
    name: &'static str,
    action: Action,
    /// The input files. If empty, the program reads standard input.
    files: Vec<String>,
}

/// What a program does with its input.
#[derive(Clone, Debug, PartialEq)]
enum Action {
    /// `grep`: prints or counts the lines that match, or those that don't.
    Grep {
        /// The regular expression, which can be megabytes once it's compiled.
        pattern: String,
        inverted: bool,
        counts_only: bool,
    },
    /// `head`: prints the first lines.
    Head(usize),
    /// `tail`: prints the last lines.
    Tail(usize),
    /// `sort`, with its `-n`, `-r`, and `-u` options.
    Sort {
        numeric: bool,
        reverse: bool,
        unique: bool,
    },
    /// `wc -l`: counts lines.
    Count,
    /// `cat`: prints the input unchanged.
    Copy,
    /// `echo`: prints fixed text.
    Print(String),
    /// `printf`, with its format and arguments. Like `seq`, it prints far more than its line, so the text isn't stored.
    Format(String, Vec<String>),
    /// `seq`: prints a range of numbers.
    Sequence(RangeInclusive<i64>),
    /// `ls`: lists the file names.
    List,
    Jq(Jq),
}

/// The default line count for `head` and `tail`.
const DEFAULT_LINE_COUNT: usize = 10;

/// The maximum number of lines that `seq` prints.
const MAX_SEQUENCE_LEN: u64 = 100_000;

/// The most bytes that a utility can read from files or generate. It's twice the size of the file system.
pub(super) const MAX_TEXT_BYTES: usize = 32 << 20;

impl Program {
    /// Parses a program's arguments. Returns `None` if `verb` isn't a known program.
    pub(super) fn parse(verb: &Word, words: &[Word]) -> Result<Option<Self>, Error> {
        let Some(name) = SHELL_PROGRAMS.into_iter().find(|name| *name == verb.text) else { return Ok(None) };
        if name == "jq" {
            let (jq, files) = Jq::parse(words)?;
            return Ok(Some(Self {
                name,
                action: Action::Jq(jq),
                files: files.into_iter().map(|word| word.text).collect(),
            }));
        }
        let (action, files) = match name {
            "grep" | "egrep" | "fgrep" => grep(verb, words)?,
            "head" => line_count(words).map(|(n, files)| (Action::Head(n), files))?,
            "tail" => line_count(words).map(|(n, files)| (Action::Tail(n), files))?,
            "sort" => sort(words)?,
            "wc" => match words {
                [flag, files @ ..] if flag.text == "-l" => (Action::Count, files),
                _ => return Err(verb.error("expected `wc -l`: the simulation only supports counting lines")),
            },
            "echo" => (Action::Print(echo(words)), &[][..]),
            "printf" => (printf(verb, words)?, &[][..]),
            "seq" => (Action::Sequence(sequence(verb, words)?), &[][..]),
            "ls" => (Action::List, &words[words.iter().take_while(|word| word.text.starts_with('-')).count()..]),
            _ => (Action::Copy, words),
        };
        if let Some(flag) = files.iter().find(|word| word.text.starts_with('-') && word.text != "-") {
            return Err(flag.error(format!("unsupported `{name}` option `{}`", flag.text)));
        }
        Ok(Some(Self { name, action, files: files.iter().map(|word| word.text.clone()).collect() }))
    }

    /// Returns `true` if the program consumes its standard input.
    pub(super) fn reads_input(&self) -> bool {
        self.files.is_empty()
            && !matches!(self.action, Action::Print(_) | Action::Format(..) | Action::Sequence(_) | Action::List)
    }

    /// Runs the program and returns its output.
    pub(super) fn run(&self, input: &str, files: &Files) -> ToolOutput {
        if self.action == Action::List {
            return list(&self.files, files);
        }
        let (mut text, mut stderr) = (String::new(), String::new());
        for path in &self.files {
            match files.read(path) {
                _ if path == "-" => text += input,
                Some(content) => text += content,
                None => stderr += &format!("{}: {path}: No such file or directory\n", self.name),
            }
            if self.files.len() > 1 && text.len() > MAX_TEXT_BYTES {
                return too_much_text(self.name);
            }
        }
        let exit = i32::from(!stderr.is_empty());
        let input_text = if self.files.is_empty() { input } else { &text };
        let stdout = match (&self.action, &self.files[..]) {
            (Action::Count, [path]) if exit == 0 => format!("{} {path}\n", input_text.lines().count()),
            (Action::Format(format, arguments), _) => match apply_format(format, arguments) {
                Ok(stdout) if stdout.len() <= MAX_TEXT_BYTES => stdout,
                _ => return too_much_text(self.name),
            },
            (Action::Copy, _) => input_text.to_owned(),
            _ if exit != 0 => String::new(),
            (Action::Jq(jq), _) => match jq.run(input_text) {
                Ok(stdout) => stdout,
                Err(reason) => return ToolOutput { stdout: String::new(), stderr: format!("jq: {reason}\n"), exit: 5 },
            },
            (action, _) => action.apply(input_text),
        };
        ToolOutput { stdout, stderr, exit }
    }
}

fn too_much_text(program: &str) -> ToolOutput {
    let stderr = format!("{program}: cannot handle more than {} MiB of text in the simulator\n", MAX_TEXT_BYTES >> 20);
    ToolOutput { stdout: String::new(), stderr, exit: 1 }
}

/// Implements `ls`, which lists the files at or below each path.
fn list(paths: &[String], files: &Files) -> ToolOutput {
    let mut output = ToolOutput::default();
    for path in paths.iter().map(String::as_str).chain(paths.is_empty().then_some(".")) {
        let normalized = path.trim_start_matches("./").trim_end_matches('/');
        let is_all = path.starts_with('.') && matches!(normalized, "" | ".");
        let is_below =
            |file: &&str| file.strip_prefix(normalized).is_some_and(|it| it.is_empty() || it.starts_with('/'));
        let found: String = files.paths().filter(|file| is_all || is_below(file)).map(|it| format!("{it}\n")).collect();
        if found.is_empty() && !is_all {
            output.stderr += &format!("ls: {path}: No such file or directory (only this session's files exist)\n");
            output.exit = 2;
        }
        output.stdout += &found;
        if output.stdout.len() > MAX_TEXT_BYTES {
            return too_much_text("ls");
        }
    }
    output
}

impl Action {
    fn apply(&self, text: &str) -> String {
        let input_lines: Vec<&str> = text.lines().collect();
        let lines = match self {
            Self::Grep { pattern, inverted, counts_only } => {
                let pattern = regex_lite::Regex::new(pattern).expect("it compiled when the line was parsed");
                let found: Vec<&str> =
                    input_lines.into_iter().filter(|line| pattern.is_match(line) != *inverted).collect();
                if *counts_only {
                    return format!("{}\n", found.len());
                }
                found
            }
            Self::Head(n) => input_lines.into_iter().take(*n).collect(),
            Self::Tail(n) => input_lines[input_lines.len().saturating_sub(*n)..].to_vec(),
            Self::Sort { numeric, reverse, unique } => sorted(input_lines, *numeric, *reverse, *unique),
            Self::Count => return format!("{}\n", input_lines.len()),
            Self::Print(text) => return text.clone(),
            Self::Sequence(numbers) => return numbers.clone().map(|n| format!("{n}\n")).collect(),
            Self::Copy | Self::Format(..) | Self::List | Self::Jq(_) => input_lines,
        };
        lines.into_iter().map(|line| format!("{line}\n")).collect()
    }
}

fn sorted(mut lines: Vec<&str>, numeric: bool, reverse: bool, unique: bool) -> Vec<&str> {
    let number = |line: &str| {
        let line = line.trim_start();
        let end = line.char_indices().find(|(n, c)| !(c.is_ascii_digit() || (*n == 0 && *c == '-')));
        line[..end.map_or(line.len(), |(n, _)| n)].parse::<i64>().unwrap_or(0)
    };
    lines.order_by(|a, b| {
        let by_number = if numeric { number(a).cmp(&number(b)) } else { std::cmp::Ordering::Equal };
        by_number.then_with(|| a.cmp(b))
    });
    if unique {
        lines.dedup();
    }
    if reverse {
        lines.reverse();
    }
    lines
}

/// A program's action, and the file names that follow its options.
type ParsedProgram<'a> = (Action, &'a [Word]);

fn grep<'a>(verb: &Word, words: &'a [Word]) -> Result<ParsedProgram<'a>, Error> {
    let mut flags = String::new();
    let mut rest = words;
    while let [word, remaining @ ..] = rest
        && let Some(letters) = word.text.strip_prefix('-').filter(|letters| !letters.is_empty())
    {
        if !letters.chars().all(|c| "ivcEFe".contains(c)) {
            return Err(
                word.error(format!("unsupported `grep` option `{}`: expected -i, -v, -c, -E, -F, or -e", word.text))
            );
        }
        flags += letters;
        rest = remaining;
        if letters.ends_with('e') {
            break;
        }
    }
    let [pattern, files @ ..] = rest else { return Err(verb.error("missing pattern after `grep`")) };
    if let Some(option) = files.iter().find(|word| word.text.starts_with('-') && word.text != "-") {
        return Err(option.error(format!("cannot use `{}` here: put `grep`'s options before its pattern", option.text)));
    }
    let has = |flag: char| flags.contains(flag);
    let text = match verb.text.as_str() {
        name if name == "fgrep" || has('F') => regex_lite::escape(&pattern.text),
        name if name == "egrep" || has('E') => pattern.text.clone(),
        _ => to_extended_regex(&pattern.text),
    };
    let text = if has('i') { format!("(?i){text}") } else { text };
    regex_lite::Regex::new(&text)
        .map_err(|error| pattern.error(format!("invalid pattern `{}`: {error}", pattern.text)))?;
    Ok((Action::Grep { pattern: text, inverted: has('v'), counts_only: has('c') }, files))
}

/// Converts a basic regular expression to an extended one. A backslash before any of `?+{}|()` has the opposite meaning
/// in each.
fn to_extended_regex(basic: &str) -> String {
    let mut out = String::new();
    let mut chars = basic.chars();
    while let Some(c) = chars.next() {
        match c {
            '\\' => match chars.next() {
                Some(next) if "?+{}|()".contains(next) => out.push(next),
                Some(next) => out.extend(['\\', next]),
                None => out.push_str("\\\\"),
            },
            c if "?+{}|()".contains(c) => out.extend(['\\', c]),
            c => out.push(c),
        }
    }
    out
}

/// Parses the line count in `head -n 3`, `head -3`, or plain `head`.
fn line_count(words: &[Word]) -> Result<(usize, &[Word]), Error> {
    let (number, files) = match words {
        [flag, number, files @ ..] if flag.text == "-n" => (number.clone(), files),
        [flag, files @ ..] if flag.text.starts_with("-n") => (flag.skip_chars(2), files),
        [flag, files @ ..] if flag.text.starts_with('-') => (flag.skip_chars(1), files),
        files => return Ok((DEFAULT_LINE_COUNT, files)),
    };
    let parsed = number
        .text
        .parse()
        .map_err(|_| number.error(format!("invalid line count `{}`: expected a whole number", number.text)));
    Ok((parsed?, files))
}

fn sort(words: &[Word]) -> Result<ParsedProgram<'_>, Error> {
    let flags = words.iter().take_while(|word| word.text.starts_with('-')).count();
    let (flags, files) = words.split_at(flags);
    if let Some(word) = flags.iter().find(|word| !word.text[1..].chars().all(|c| "nru".contains(c))) {
        return Err(word.error(format!("unsupported `sort` option `{}`: expected -n, -r, or -u", word.text)));
    }
    let has = |letter: char| flags.iter().any(|word| word.text.contains(letter));
    Ok((Action::Sort { numeric: has('n'), reverse: has('r'), unique: has('u') }, files))
}

/// Implements Bash's `echo [-n] [-e] WORD…`.
fn echo(words: &[Word]) -> String {
    let is_flag = |word: &&Word| {
        word.text.strip_prefix('-').is_some_and(|flag| !flag.is_empty() && flag.chars().all(|c| "neE".contains(c)))
    };
    let flags = words.iter().take_while(is_flag).count();
    let has = |letter: char| words[..flags].iter().any(|word| word.text.contains(letter));
    let text = words[flags..].iter().map(|word| word.text.as_str()).collect::<Vec<_>>().join(" ");
    let text = if has('e') { unescape(&text) } else { text };
    if has('n') { text } else { text + "\n" }
}

/// Expands backslash escapes such as `\n`.
fn unescape(text: &str) -> String {
    let mut out = String::new();
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        match (c, if c == '\\' { chars.next() } else { None }) {
            (_, Some('n')) => out.push('\n'),
            (_, Some('t')) => out.push('\t'),
            (_, Some('r')) => out.push('\r'),
            (_, Some('\\')) => out.push('\\'),
            (_, Some(other)) => out.extend(['\\', other]),
            (c, None) => out.push(c),
        }
    }
    out
}

/// Parses `printf FORMAT WORD…`.
fn printf(verb: &Word, words: &[Word]) -> Result<Action, Error> {
    let [format, words @ ..] = words else { return Err(verb.error("missing format after `printf`")) };
    apply_format(&format.text, &[]).map_err(|message| format.error(message))?;
    Ok(Action::Format(format.text.clone(), words.iter().map(|word| word.text.clone()).collect()))
}

/// Repeats a `printf` format until it has used every word, or the text is longer than `MAX_TEXT_BYTES`.
fn apply_format(format: &str, words: &[String]) -> Result<String, String> {
    let pieces: Vec<String> = unescape(format).split('%').map(str::to_owned).collect();
    let (mut out, mut words) = (String::new(), words.iter());
    loop {
        out += &pieces[0];
        let before = words.len();
        let mut follows_percent = false;
        for piece in &pieces[1..] {
            match piece.chars().next() {
                _ if std::mem::take(&mut follows_percent) => out += piece,
                Some('s' | 'd') => {
                    out += words.next().map_or("", String::as_str);
                    out += &piece[1..];
                }
                // `%%` is a literal percent sign.
                None => {
                    out.push('%');
                    follows_percent = true;
                }
                Some(other) => {
                    return Err(format!("unsupported `printf` format `%{other}`: expected %s, %d, or %%"));
                }
            }
        }
        if words.len() == 0 || words.len() == before || out.len() > MAX_TEXT_BYTES {
            return Ok(out);
        }
    }
}

/// Parses `seq LAST` and `seq FIRST LAST`.
fn sequence(verb: &Word, words: &[Word]) -> Result<RangeInclusive<i64>, Error> {
    let number = |word: &Word| {
        let parsed = word.text.parse::<i64>();
        parsed.map_err(|_| word.error(format!("expected a whole number, found `{}`", word.text)))
    };
    let (first, last) = match words {
        [last] => (1, number(last)?),
        [first, last] => (number(first)?, number(last)?),
        _ => return Err(verb.error("expected one or two numbers, such as `seq 1 10`")),
    };
    if first <= last && first.abs_diff(last) >= MAX_SEQUENCE_LEN {
        return Err(verb.error(format!("cannot print more than {MAX_SEQUENCE_LEN} numbers with `seq`")));
    }
    Ok(first..=last)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::script::Position;

    /// Runs a program on four lines of input and returns its output.
    fn run_program(program: &str) -> Result<String, String> {
        let at = Position { line: 1, column: 1 };
        let words: Vec<Word> = program.split(' ').map(|text| Word { text: text.to_owned(), at }).collect();
        let program = Program::parse(&words[0], &words[1..]).map_err(|error| error.message)?;
        let output = program.expect("a program").run("orders 10\npayments 9\nOrders 2\norders 10\n", &Files::default());
        Ok(output.combined_output())
    }

    #[test]
    fn programs_match_their_shell_counterparts() {
        for (program, expected) in [
            ("grep orders", "orders 10\norders 10\n"),
            ("grep -i ^orders", "orders 10\nOrders 2\norders 10\n"),
            ("grep -v rders", "payments 9\n"),
            (r"grep pay\|Ord", "payments 9\nOrders 2\n"),
            ("egrep pay|Ord", "payments 9\nOrders 2\n"),
            ("grep -ci ORDERS", "3\n"),
            ("grep -e -2", ""),
            ("grep -F 1.", ""),
            ("grep a nowhere.txt", "grep: nowhere.txt: No such file or directory\n"),
            ("tail -n 2", "Orders 2\norders 10\n"),
            ("tail -n1", "orders 10\n"),
            ("head -1", "orders 10\n"),
            ("head", "orders 10\npayments 9\nOrders 2\norders 10\n"),
            ("sort -u", "Orders 2\norders 10\npayments 9\n"),
            ("sort -ru", "payments 9\norders 10\nOrders 2\n"),
            ("wc -l", "4\n"),
            ("cat -", "orders 10\npayments 9\nOrders 2\norders 10\n"),
            ("cat no", "cat: no: No such file or directory\n"),
            (r"echo -e a\nb c", "a\nb c\n"),
            (r"echo a\nb", "a\\nb\n"),
            ("echo -n a", "a"),
            (r"printf %s=%d;\n a 1 b 2", "a=1;\nb=2;\n"),
            ("printf 5%%", "5%"),
            ("seq 3", "1\n2\n3\n"),
            ("seq 9 10", "9\n10\n"),
            ("ls", ""),
        ] {
            assert_eq!(run_program(program).as_deref(), Ok(expected), "{program}");
        }
    }

    #[test]
    fn rejects_unsupported_options_by_name() {
        for (program, expected) in [
            ("grep a -i", "cannot use `-i` here: put `grep`'s options before its pattern"),
            ("grep -o a", "unsupported `grep` option `-o`: expected -i, -v, -c, -E, -F, or -e"),
            ("grep", "missing pattern after `grep`"),
            ("head -n five", "invalid line count `five`: expected a whole number"),
            ("sort -k2", "unsupported `sort` option `-k2`: expected -n, -r, or -u"),
            ("wc", "expected `wc -l`: the simulation only supports counting lines"),
            ("cat -n", "unsupported `cat` option `-n`"),
            ("printf %x 1", "unsupported `printf` format `%x`: expected %s, %d, or %%"),
            ("seq 999999999", "cannot print more than 100000 numbers with `seq`"),
        ] {
            assert_eq!(run_program(program), Err(expected.to_owned()), "{program}");
        }
    }
}

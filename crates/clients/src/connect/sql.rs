//! Just enough SQL to create, modify, and query a table. Responses and errors imitate PostgreSQL's.

use super::converters::java_text;
use super::systems::{Row, RowKey, Systems, Table};
use crate::base::Json;
use crate::base::format::count;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

const SUPPORTED_STATEMENTS: &str = "the supported statements are CREATE TABLE t (id, name), INSERT INTO t [(name)] VALUES (…), UPDATE t SET \
 name = 'x' [WHERE id = 1], DELETE FROM t [WHERE …], and SELECT * FROM t [WHERE …]";

/// One or more statements that run in one transaction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sql(Vec<Statement>);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Statement {
    table: String,
    action: Action,
    /// `WHERE column = value`.
    filter: Option<(String, Literal)>,
}

/// A value, as JSON text.
type Literal = String;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Action {
    Create(Vec<String>),
    Insert { columns: Vec<String>, rows: Vec<Vec<Literal>> },
    Update(Vec<(String, Literal)>),
    Delete,
    Select,
}

fn literal_value(literal: &str) -> Json {
    Json::parse(literal).unwrap_or(Json::Null)
}

/// The unparsed remainder of the input.
struct Parser<'a>(&'a str);

impl<'a> Parser<'a> {
    fn peek(&self) -> &'a str {
        let rest = self.0.trim_start();
        let is_word = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '.' | '-');
        match rest.find(|c| !is_word(c)).unwrap_or(rest.len()) {
            0 => &rest[..rest.chars().next().map_or(0, char::len_utf8)],
            end => &rest[..end],
        }
    }

    fn next(&mut self) -> &'a str {
        let token = self.peek();
        self.0 = &self.0.trim_start()[token.len()..];
        token
    }

    fn error<T>(&self) -> Result<T, String> {
        Err(match self.peek() {
            "" => format!("syntax error at end of input; {SUPPORTED_STATEMENTS}"),
            token => format!("syntax error at or near \"{token}\"; {SUPPORTED_STATEMENTS}"),
        })
    }

    fn accept(&mut self, word: &str) -> bool {
        self.peek().eq_ignore_ascii_case(word) && !self.next().is_empty()
    }

    fn expect(&mut self, word: &str) -> Result<(), String> {
        if self.accept(word) { Ok(()) } else { self.error() }
    }

    fn name(&mut self) -> Result<String, String> {
        let is_name = self.peek().starts_with(|c: char| c.is_ascii_alphabetic() || c == '_');
        if is_name { Ok(self.next().to_ascii_lowercase()) } else { self.error() }
    }

    fn literal(&mut self) -> Result<Literal, String> {
        if !self.accept("'") {
            let word = self.peek().to_ascii_lowercase();
            return if Json::parse(&word).is_ok() && self.accept(&word) { Ok(word) } else { self.error() };
        }
        let mut text = String::new();
        loop {
            let (part, rest) = self.0.split_once('\'').ok_or("unterminated quoted string")?;
            text += part;
            self.0 = rest.strip_prefix('\'').unwrap_or(rest);
            if self.0.len() == rest.len() {
                return Ok(Json::from(text).to_string());
            }
            text.push('\'');
        }
    }

    fn column_value_pair(&mut self) -> Result<(String, Literal), String> {
        let name = self.name()?;
        self.expect("=")?;
        Ok((name, self.literal()?))
    }

    /// Parses a column definition and returns its name, skipping the type and constraints.
    fn column(&mut self) -> Result<String, String> {
        let (name, mut depth) = (self.name()?, 0);
        while !(self.peek().is_empty() || depth == 0 && matches!(self.peek(), "," | ")")) {
            match self.next() {
                "(" => depth += 1,
                ")" => depth -= 1,
                _ => {}
            }
        }
        Ok(name)
    }

    fn list<T>(&mut self, item: fn(&mut Self) -> Result<T, String>) -> Result<Vec<T>, String> {
        let mut items = vec![item(self)?];
        while self.accept(",") {
            items.push(item(self)?);
        }
        Ok(items)
    }

    fn parenthesized(&mut self, item: fn(&mut Self) -> Result<String, String>) -> Result<Vec<String>, String> {
        self.expect("(")?;
        let items = self.list(item)?;
        self.expect(")").map(|()| items)
    }

    fn table_after(&mut self, word: &str) -> Result<String, String> {
        self.expect(word)?;
        self.name()
    }

    fn action(&mut self) -> Result<(String, Action), String> {
        Ok(if self.accept("create") {
            (self.table_after("table")?, Action::Create(self.parenthesized(Self::column)?))
        } else if self.accept("insert") {
            let table = self.table_after("into")?;
            let columns = if self.peek() == "(" { self.parenthesized(Self::name)? } else { Vec::new() };
            self.expect("values")?;
            (table, Action::Insert { columns, rows: self.list(|parser| parser.parenthesized(Self::literal))? })
        } else if self.accept("delete") {
            (self.table_after("from")?, Action::Delete)
        } else if self.accept("select") {
            self.expect("*")?;
            (self.table_after("from")?, Action::Select)
        } else {
            let table = self.table_after("update")?;
            self.expect("set")?;
            (table, Action::Update(self.list(Self::column_value_pair)?))
        })
    }
}

impl Sql {
    /// Parses semicolon-separated statements. Fails on unsupported syntax.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut parser = Parser(text);
        let mut statements = Vec::new();
        loop {
            let (table, action) = parser.action()?;
            let allows_filter = matches!(action, Action::Update(_) | Action::Delete | Action::Select);
            let filter = if allows_filter && parser.accept("where") { Some(parser.column_value_pair()?) } else { None };
            statements.push(Statement { table, action, filter });
            if !parser.peek().is_empty() {
                parser.expect(";")?;
            }
            if parser.peek().is_empty() {
                return Ok(Self(statements));
            }
        }
    }

    pub(super) fn insert(table: &str, rows: Vec<Vec<Json>>) -> Self {
        let rows = rows.iter().map(|row| row.iter().map(ToString::to_string).collect()).collect();
        let action = Action::Insert { columns: Vec::new(), rows };
        Self(vec![Statement { table: table.into(), action, filter: None }])
    }
}

impl Table {
    /// Builds a row by applying `values` to `old`, and returns it with its key. A missing key gets the next number.
    pub(super) fn build_row(&self, old: Option<&Row>, values: &[(String, Json)]) -> Result<(RowKey, Row), String> {
        values.iter().try_for_each(|(name, _)| self.check_column(name))?;
        let field = |column: &String| {
            let given = values.iter().find(|(name, _)| name == column).map(|(_, value)| value);
            (column.clone(), given.or_else(|| old?.field(column)).cloned().unwrap_or(Json::Null))
        };
        let mut fields: Vec<(String, Json)> = self.columns.iter().map(field).collect();
        if fields[0].1 == Json::Null {
            fields[0].1 = self.next_key().into();
        }
        Ok((RowKey::from_value(&fields[0].1), Arc::new(Json::Object(fields))))
    }

    fn check_column(&self, name: &String) -> Result<(), String> {
        if self.columns.contains(name) { Ok(()) } else { Err(format!("column \"{name}\" does not exist")) }
    }

    fn format_rows(&self, rows: &[(RowKey, Row)]) -> String {
        let cell = |row: &Row, name: &String| match row.field(name) {
            None | Some(Json::Null) => String::new(),
            Some(value) => java_text(value, false),
        };
        let cells = rows.iter().map(|(_, row)| self.columns.iter().map(|name| cell(row, name)).collect());
        let grid: Vec<Vec<String>> = std::iter::once(self.columns.to_vec()).chain(cells).collect();
        let widest = |n: usize| grid.iter().map(|line| line[n].chars().count().min(200)).max().unwrap_or(0);
        let widths: Vec<usize> = (0..self.columns.len()).map(widest).collect();
        let line = |cells: &Vec<String>| {
            let padded: Vec<String> =
                cells.iter().zip(&widths).map(|(cell, width)| format!(" {cell:width$} ")).collect();
            padded.join("|").trim_end().to_owned()
        };
        let mut lines: Vec<String> = grid.iter().map(line).collect();
        lines.insert(1, widths.iter().map(|width| "-".repeat(width + 2)).collect::<Vec<_>>().join("+"));
        format!("{}\n({})", lines.join("\n"), count(rows.len() as i64, "row"))
    }
}

impl Systems {
    /// Runs the statements in one transaction and returns the database's responses. On an error, nothing is changed.
    pub fn execute(&mut self, sql: &Sql) -> Result<String, String> {
        let (tables, changes, bytes) = (self.tables.clone(), self.changes.clone(), self.bytes);
        let responses: Result<Vec<String>, String> = sql.0.iter().map(|it| self.try_execute(it)).collect();
        if responses.is_err() {
            self.tables = tables;
            self.changes = changes;
            self.bytes = bytes;
        }
        responses.map(|responses| responses.join("\n"))
    }

    fn try_execute(&mut self, Statement { table: name, action, filter }: &Statement) -> Result<String, String> {
        match action {
            Action::Create(_) if self.table(name).is_ok() => Err(format!("relation \"{name}\" already exists")),
            Action::Create(columns) => {
                self.tables
                    .insert(name.as_str().into(), Table { columns: Arc::new(columns.clone()), ..Table::default() });
                Ok("CREATE TABLE".into())
            }
            Action::Insert { columns, rows } => {
                for row in rows {
                    let names = if columns.is_empty() { &*self.table(name)?.columns } else { columns };
                    if row.len() > names.len() {
                        return Err("INSERT has more expressions than target columns".into());
                    }
                    let values: Vec<_> = names.iter().cloned().zip(row.iter().map(|it| literal_value(it))).collect();
                    self.insert_row(name, &values)?;
                }
                Ok(format!("INSERT 0 {}", rows.len()))
            }
            Action::Update(pairs) => {
                let values: Vec<_> =
                    pairs.iter().map(|(name, literal)| (name.clone(), literal_value(literal))).collect();
                let rows = self.matching_rows(name, filter.as_ref())?;
                for (key, old) in &rows {
                    let (new_key, row) = self.table(name)?.build_row(Some(old), &values)?;
                    if new_key != *key {
                        return Err("cannot update the first column: it is the primary key".into());
                    }
                    self.put_row(name, new_key, Some(row))?;
                }
                Ok(format!("UPDATE {}", rows.len()))
            }
            Action::Delete => {
                let rows = self.matching_rows(name, filter.as_ref())?;
                rows.iter().try_for_each(|(key, _)| self.put_row(name, key.clone(), None))?;
                Ok(format!("DELETE {}", rows.len()))
            }
            Action::Select => Ok(self.table(name)?.format_rows(&self.matching_rows(name, filter.as_ref())?)),
        }
    }

    pub(super) fn insert_row(&mut self, name: &str, values: &[(String, Json)]) -> Result<(), String> {
        let table = self.table(name)?;
        let (key, row) = table.build_row(None, values)?;
        if table.rows.contains_key(&key) {
            return Err(format!("duplicate key value violates unique constraint \"{name}_pkey\""));
        }
        self.put_row(name, key, Some(row))
    }

    fn matching_rows(&self, name: &str, filter: Option<&(String, Literal)>) -> Result<Vec<(RowKey, Row)>, String> {
        let table = self.table(name)?;
        let wanted = filter.map(|(name, literal)| table.check_column(name).map(|()| (name, literal_value(literal))));
        let wanted = wanted.transpose()?;
        let is_match = |row: &Row| wanted.as_ref().is_none_or(|(name, value)| row.field(name) == Some(value));
        Ok(table.rows.iter().filter(|(_, row)| is_match(row)).map(|(key, row)| (key.clone(), row.clone())).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::{Sql, Systems};

    #[test]
    fn a_failed_statement_rolls_back_the_ones_before_it() {
        let mut systems = Systems::default();
        let mut run = |text| systems.execute(&Sql::parse(text).unwrap());
        assert_eq!(run("CREATE TABLE t (id); INSERT INTO t VALUES (1)").unwrap(), "CREATE TABLE\nINSERT 0 1");
        let error = run("INSERT INTO t VALUES (2); INSERT INTO u VALUES (2)").unwrap_err();
        assert_eq!(error, "relation \"u\" does not exist");
        assert_eq!((systems.row_count("t"), systems.changes.len()), (Some(1), 1));
    }

    #[test]
    fn rolled_back_rows_do_not_count_toward_the_size_limit() {
        let mut systems = Systems::default();
        systems.execute(&Sql::parse("CREATE TABLE t (id); INSERT INTO t VALUES (1)").unwrap()).unwrap();
        let bytes = systems.bytes;
        systems.execute(&Sql::parse("INSERT INTO t VALUES (2), (1)").unwrap()).unwrap_err();
        assert_eq!(systems.bytes, bytes);
    }
}

//! The result code that a student pastes into a chat, such as `KT1-7QF4-M2XD-9B0A-31RC`.
//!
//! After the version, a code is Crockford's base 32 in groups of four. Its last four symbols are a checksum, and the
//! others contain these bits:
//!
//! | Bits | Meaning |
//! |---|---|
//! | 30 | The student's random ID |
//! | 7 | The number of lessons |
//! | 15 per lesson | Module (4), number (4), prediction (3), whether it was right, confidence (2), whether it's solved |
//! | 8 per byte | The student's name |
//!
//! A teacher's own lesson has module 0, and its 30-bit ID in place of the number. A code names its lessons, so it stays
//! valid when the playlist changes.
//!
//! Homework has version 2. It adds the class's 30-bit ID after the student's, and four bits after each lesson: the answer
//! to the Check question (3), and whether it was right. Version 3 has the same bits, for homework that varies numbers.

use crate::playlist::{custom_lesson_id, custom_lesson_number};
use crate::results::LessonResult;
use terrarium_model::lesson::Confidence;

pub(crate) const ALPHABET: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/// The bits of a student's ID that a code keeps.
pub(crate) const LEARNER_MASK: u64 = (1 << 30) - 1;

const MAX_NAME_CHARS: usize = 40;

const MAX_CODE_LEN: usize = 2_000;

/// The prediction of a student whose progress doesn't say which option they chose.
const NO_ANSWER: u32 = 7;

/// A result, and how sure the student was of the prediction.
pub type ResultWithConfidence = (LessonResult, Option<Confidence>);

/// One student's results.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ResultCode {
    /// A random ID from the student's browser.
    pub learner: u64,
    /// The student's name. It can be empty.
    pub name: String,
    pub lessons: Vec<ResultWithConfidence>,
}

/// A student's answers in one lesson.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Answer {
    pub result: LessonResult,
    pub confidence: Option<Confidence>,
    /// The answer to the Check question, by its position in the file, and whether it was right. Only homework has it.
    pub check: Option<(usize, bool)>,
}

impl From<ResultWithConfidence> for Answer {
    fn from((result, confidence): ResultWithConfidence) -> Self {
        Self { result, confidence, check: None }
    }
}

/// The contents of a code of any version.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Submission {
    pub learner: u64,
    pub name: String,
    /// The ID of the class whose homework this is.
    pub homework: Option<u32>,
    /// Whether that homework varies the numbers in its questions.
    pub varies_numbers: bool,
    pub answers: Vec<Answer>,
}

/// Why a code can't be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CodeError {
    /// A newer version made it.
    Newer,
    /// Characters are missing, extra, or different.
    Damaged,
}

fn push_bits(bits: &mut Vec<u8>, value: u32, count: u32) {
    bits.extend((0..count).rev().map(|n| (value >> n & 1) as u8));
}

fn take_bits(bits: &mut &[u8], count: usize) -> Option<u32> {
    let (taken, rest) = bits.split_at_checked(count)?;
    *bits = rest;
    Some(taken.iter().fold(0, |value, bit| value << 1 | u32::from(*bit)))
}

fn checksum(bits: &[u8], version: u8) -> u32 {
    (crc32c::crc32c(bits) ^ u32::from(version - 1)) & 0xf_ffff
}

/// Returns a lesson's module and number, and how many bits the number has.
fn lesson_numbers(id: &str) -> Option<(u32, u32, u32)> {
    let Some((module, number)) = id.split_once('.') else { return Some((0, custom_lesson_number(id)?, 30)) };
    let (module, number) = (module.parse().ok()?, number.parse().ok()?);
    ((1..16).contains(&module) && number < 16).then_some((module, number, 4))
}

impl ResultCode {
    /// Returns the code.
    pub fn write(&self) -> String {
        let answers = self.lessons.iter().cloned().map(Answer::from).collect();
        Submission { learner: self.learner, name: self.name.clone(), answers, ..Submission::default() }.write()
    }

    /// Parses a version 1 code.
    ///
    /// # Errors
    /// Fails if the code is damaged or from a newer version.
    pub fn read(code: &str) -> Result<Self, CodeError> {
        if matches!(code.as_bytes().get(2), Some(b'2' | b'3')) {
            return Err(CodeError::Newer);
        }
        let Submission { learner, name, answers, .. } = Submission::read(code)?;
        Ok(Self { learner, name, lessons: answers.into_iter().map(|it| (it.result, it.confidence)).collect() })
    }
}

impl Submission {
    /// Returns the code.
    pub fn write(&self) -> String {
        let (mut bits, mut lessons, mut count) = (Vec::new(), Vec::new(), 0);
        for Answer { result, confidence, check } in self.answers.iter().take(127) {
            let Some((module, number, width)) = lesson_numbers(&result.id) else { continue };
            push_bits(&mut lessons, module, 4);
            push_bits(&mut lessons, number, width);
            push_bits(&mut lessons, result.answer.map_or(NO_ANSWER, |answer| NO_ANSWER.min(answer as u32)), 3);
            push_bits(&mut lessons, result.held.into(), 1);
            push_bits(&mut lessons, confidence.map_or(3, |confidence| confidence as u32), 2);
            push_bits(&mut lessons, result.solved.into(), 1);
            if self.homework.is_some() {
                push_bits(&mut lessons, check.map_or(NO_ANSWER, |(answer, _)| (NO_ANSWER - 1).min(answer as u32)), 3);
                push_bits(&mut lessons, check.is_some_and(|(_, is_right)| is_right).into(), 1);
            }
            count += 1;
        }
        push_bits(&mut bits, self.learner as u32, 30);
        if let Some(class) = self.homework {
            push_bits(&mut bits, class, 30);
        }
        push_bits(&mut bits, count, 7);
        bits.append(&mut lessons);
        let name: String = self.name.trim().chars().take(MAX_NAME_CHARS).collect();
        for byte in name.bytes() {
            push_bits(&mut bits, byte.into(), 8);
        }
        bits.resize(bits.len().next_multiple_of(5), 0);
        let version = self.homework.map_or(1, |_| if self.varies_numbers { 3 } else { 2 });
        let sum = checksum(&bits, version);
        push_bits(&mut bits, sum, 20);
        let (mut code, mut rest) = (format!("KT{version}"), &bits[..]);
        while let Some(symbol) = take_bits(&mut rest, 5) {
            if code.len() % 5 == 3 {
                code.push('-');
            }
            code.push(ALPHABET[symbol as usize].into());
        }
        code
    }

    /// Decodes a result code that [`find_codes`] found, with or without homework, and verifies its checksum. Case and
    /// dashes don't matter, and O, I, and L are read as digits.
    ///
    /// # Errors
    /// Fails if the code is damaged or from a newer version.
    pub fn read(code: &str) -> Result<Self, CodeError> {
        match code.as_bytes() {
            [_, _, version @ b'1'..=b'3', symbols @ ..] if code.len() <= MAX_CODE_LEN => {
                Self::decode_symbols(symbols, version - b'0').ok_or(CodeError::Damaged)
            }
            [_, _, b'4'..=b'9', ..] => Err(CodeError::Newer),
            _ => Err(CodeError::Damaged),
        }
    }

    fn decode_symbols(symbols: &[u8], version: u8) -> Option<Self> {
        let is_homework = version > 1;
        let mut all_bits = Vec::new();
        for symbol in symbols {
            let symbol = match symbol.to_ascii_uppercase() {
                b'-' => continue,
                b'O' => b'0',
                b'I' | b'L' => b'1',
                other => other,
            };
            push_bits(&mut all_bits, ALPHABET.iter().position(|it| *it == symbol)? as u32, 5);
        }
        let (mut bits, mut sum) = all_bits.split_at(all_bits.len().checked_sub(20)?);
        if take_bits(&mut sum, 20)? != checksum(bits, version) {
            return None;
        }
        let mut next = |count| take_bits(&mut bits, count);
        let mut code = Self { learner: next(30)?.into(), varies_numbers: version == 3, ..Self::default() };
        if is_homework {
            code.homework = Some(next(30)?);
        }
        for _ in 0..next(7)? {
            let id = match next(4)? {
                0 => custom_lesson_id(next(30)?),
                module => format!("{module}.{}", next(4)?),
            };
            let answer = Some(next(3)? as usize).filter(|answer| *answer != NO_ANSWER as usize);
            let (is_correct, confidence) =
                (next(1)? == 1, Confidence::ALL.get(next(2)? as usize).map(|(confidence, _)| *confidence));
            let result = LessonResult { id, answer, held: is_correct, solved: next(1)? == 1 };
            let check = if is_homework { Some((next(3)? as usize, next(1)? == 1)) } else { None };
            code.answers.push(Answer { result, confidence, check: check.filter(|it| it.0 != NO_ANSWER as usize) });
        }
        let name: Vec<u8> = std::iter::from_fn(|| Some(next(8)? as u8)).collect();
        code.name = String::from_utf8_lossy(&name).chars().filter(|c| !c.is_control()).take(MAX_NAME_CHARS).collect();
        Some(code)
    }
}

/// Returns everything in a text that looks like a result code, with its line number.
pub fn find_codes(text: &str) -> Vec<(usize, &str)> {
    let mut found = Vec::new();
    for (n, line) in text.lines().enumerate() {
        for word in line.split(|c: char| !c.is_ascii_alphanumeric() && c != '-') {
            // A chat log can put a time or a name directly before the code.
            let is_start = |bytes: &[u8]| matches!(bytes, [b'K' | b'k', b'T' | b't', b'1'..=b'9', b'-']);
            let start = word.as_bytes().windows(4).position(is_start);
            found.extend(start.map(|start| (n + 1, word[start..].trim_end_matches('-'))));
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use terrarium_base::Rng;

    fn sample_code() -> ResultCode {
        let result =
            |id: &str, answer, is_correct, solved| LessonResult { id: id.into(), answer, held: is_correct, solved };
        let lessons = vec![
            (result("6.1", Some(1), true, true), Some(Confidence::Certain)),
            (result("own-4f9k2a", None, false, false), None),
        ];
        ResultCode { learner: 0x1234_5678, name: "Ada".into(), lessons }
    }

    #[test]
    fn version_1_stays_readable() {
        let code = "KT1-938N-KR0K-1782-7MSH-5ES0-P8R8-6BGE";
        assert_eq!(sample_code().write(), code);
        assert_eq!(ResultCode::read(&code.to_lowercase().replace('0', "o")), Ok(sample_code()));
        assert_eq!(ResultCode::read(&code.replacen("KT1", "KT2", 1)), Err(CodeError::Newer));
        assert_eq!(ResultCode::read(&format!("KT1-{}", "A".repeat(1 << 20))), Err(CodeError::Damaged));
    }

    #[test]
    fn every_lesson_and_option_fits_in_a_code() {
        for lesson in crate::lessons() {
            assert!(lesson_numbers(&lesson.id).is_some(), "{}", lesson.id);
            assert!(lesson.answers.iter().all(|(id, _)| *id < NO_ANSWER as usize), "{}", lesson.id);
        }
    }

    #[test]
    fn finds_codes_in_a_chat_log() {
        let code = sample_code().write();
        let log = format!(
            "10:02 Ada: **{code}**, thanks!\nKT is fun\n10:03{code}\t\"https://a.example/?teach#results={code}\""
        );
        assert_eq!(find_codes(&log), [(1, &*code), (3, &code), (3, &code)]);
    }

    #[test]
    #[ignore = "CI tier"]
    fn random_codes_round_trip_and_damage_is_detected() {
        let mut rng = Rng::stream(7, "result codes");
        let letters = ['a', 'Ü', '=', '"', '<', '木', '-', '🙂'];
        for _ in 0..3_000 {
            let mut below = |bound: usize| rng.below(bound as u64) as usize;
            let name = (0..below(12)).map(|_| letters[below(letters.len())]).collect();
            let lesson = |_| {
                let id = match below(13) {
                    0 => custom_lesson_id(below(1 << 30) as u32),
                    module => format!("{module}.{}", below(10)),
                };
                let answer = Some(below(8)).filter(|answer| *answer < 7);
                let result = LessonResult { id, answer, held: below(2) == 0, solved: below(2) == 0 };
                (result, Confidence::ALL.get(below(4)).map(|(confidence, _)| *confidence))
            };
            let lessons = (0..5).map(lesson).collect();
            let code = ResultCode { lessons, name, learner: below(1 << 30) as u64 };
            let text = code.write();
            assert_eq!(find_codes(&format!("me: {text}.")), [(1, &*text)]);
            assert_eq!(ResultCode::read(&text).as_ref(), Ok(&code));
            let mut code = Submission::read(&text).unwrap();
            if below(2) == 0 {
                (code.homework, code.varies_numbers) = (Some(below(1 << 30) as u32), below(2) == 0);
                for answer in &mut code.answers {
                    answer.check = Some((below(8), below(2) == 0)).filter(|it| it.0 < 7);
                }
            }
            let text = code.write();
            assert_eq!(Submission::read(&text).as_ref(), Ok(&code));
            let mut damaged: Vec<char> = text.chars().collect();
            let at = below(damaged.len());
            match below(3) {
                0 => damaged.truncate(at),
                1 => damaged[at] = letters[below(letters.len())],
                _ => damaged[at] = ALPHABET[below(32)].into(),
            }
            let damaged: String = damaged.into_iter().collect();
            for found in find_codes(&damaged).into_iter().map(|(_, found)| found).chain([&*damaged]) {
                assert!(Submission::read(found).ok().is_none_or(|read| read == code), "{damaged}");
            }
        }
    }
}

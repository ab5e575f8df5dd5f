//! Lessons as links and files.

use crate::base::Rng;
use crate::lesson::{MAX_LESSON_BYTES, lesson_of_file};
use crate::tests::course::lesson_source;
use terrarium_model::lesson::{file_name, lesson_in, lesson_of_link, link_of_lesson};

#[test]
fn a_lesson_link_opens_or_gives_a_reason() {
    let text = lesson_source("7.4").expect("it exists");
    let link = link_of_lesson(text);
    assert!(link.len() < crate::session::MAX_LINK_LEN, "{}", link.len());
    assert_eq!(lesson_of_link(&link).as_deref(), Ok(text));
    assert_eq!(lesson_in(&format!("https://example.org/?course#lesson={link}")), Some(&*link));
    assert_eq!(lesson_in("https://example.org/?lesson=1.1"), None);
    let newer = lesson_of_link(&format!("2{}", &link[1..])).expect_err("the link is from a newer version");
    assert!(newer.starts_with("a newer version"), "{newer}");
    let mut random = Rng::stream(7, "links of lessons");
    for _ in 0..300 {
        let cut = random.below(link.len() as u64) as usize;
        assert!(
            lesson_of_link(&link[..cut])
                .expect_err("the link is truncated")
                .starts_with("this link is incomplete or damaged")
        );
        let mut changed = link.clone().into_bytes();
        changed[1 + random.below(link.len() as u64 - 1) as usize] = b'A';
        let opened = lesson_of_link(std::str::from_utf8(&changed).expect("it is text"));
        assert!(opened.is_err() || opened.as_deref() == Ok(text));
    }
}

#[test]
fn a_lesson_file_opens_or_gives_a_reason() {
    let text = lesson_source("1.1").expect("it exists");
    assert_eq!(lesson_of_file(text.replace('\n', "\r\n").as_bytes()).as_deref(), Ok(text));
    let error_for = |bytes: &[u8]| lesson_of_file(bytes).expect_err("the file is not a lesson");
    assert_eq!(error_for(b"KTERRASV\x00"), "it has no `lesson` line");
    assert_eq!(error_for(&[0xff; 9]), "it isn’t a text file");
    assert_eq!(error_for(&vec![b' '; MAX_LESSON_BYTES + 1]), "it’s 256 kB, and the limit for a lesson is 256 kB");
    let newer = text.replace("run 60s", "teleport broker 1");
    assert!(error_for(newer.as_bytes()).ends_with("It may be from a newer version"), "{}", error_for(newer.as_bytes()));
    assert_eq!(file_name("Can Kafka lose an order?"), "can-kafka-lose-an-order.lesson");
}

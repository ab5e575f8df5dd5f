//! Every lesson still parses with its alternate names.

use crate::tests::course::{lesson_source, lessons};
use terrarium_model::lesson::{CLIENT_NAMES, TOPICS_AND_GROUPS, text_for_seed};

#[test]
fn renaming_changes_only_names() {
    let renamed = |line: &str| text_for_seed(line, 2);
    assert_eq!(renamed("> `shipping2` packs three orders of {lag(parcels, orders-0)}."), {
        "> `delivery2` packs three orders of {lag(packages, sales-0)}."
    });
    assert_eq!(renamed("act \"Start shipping\""), "act \"Start delivery\"");
    assert_eq!(
        renamed("option \"Three orders\" --reason \"`orders` has three.\" --if leo(orders-0) = 3"),
        "option \"Three orders\" --reason \"`sales` has three.\" --if leo(sales-0) = 3"
    );
    assert_eq!(
        renamed("with \"--group parcels\" for \"--group bills\" --says \"Then `parcels` has the orders.\""),
        "with \"--group packages\" for \"--group invoices\" --says \"Then `packages` has the orders.\""
    );
    assert_eq!(
        renamed("offer \"Write orders\" send checkout topic=orders value=\"my orders\""),
        "offer \"Write orders\" send cart topic=sales value=\"my sales\""
    );
    assert_eq!(renamed("cast checkout orders-0 parcels controller"), "cast cart sales-0 packages controller");
    assert_eq!(
        renamed("step \"More orders\" --request Fetch --from \"shipping\" --if leo(orders-0) = 3"),
        "step \"More orders\" --request Fetch --from \"delivery\" --if leo(sales-0) = 3"
    );
    let other = "consumer a --topic my_orders --consumer-property delivery.timeout.ms=1";
    assert_eq!(renamed(other), other, "a name inside another word is left alone");
    assert_eq!(text_for_seed("> `orders`", 1), "> `orders`");
    assert_eq!(text_for_seed("> `orders`", 3), "> `purchases`");
}

/// Otherwise, two things in one lesson would end up with the same name.
#[test]
fn no_lesson_already_uses_an_alternate_name() {
    let name_sets = CLIENT_NAMES.iter().chain(&TOPICS_AND_GROUPS);
    let alternates: Vec<&str> = name_sets.flat_map(|names| &names[1..]).copied().collect();
    for lesson in lessons() {
        let text = lesson_source(&lesson.heading.id).expect("it has one");
        let script = lesson.script.split(|c: char| !c.is_alphanumeric() && !matches!(c, '.' | '_'));
        let taken: Vec<&str> = script.filter(|word| alternates.contains(word)).collect();
        assert!(taken.is_empty(), "lesson {}: {taken:?}", lesson.heading.id);
        assert_eq!(text_for_seed(text, 1), terrarium_model::lesson::substitute_for_seed(text, 1));
    }
}

//! The forms for new brokers, topics, and clients produce valid commands.

use crate::script::Line;
use terrarium_model::forms::{Addition, Draft, free_client, member_line};
use terrarium_model::scene::{Scene, fixture};

#[test]
fn forms_suggest_unused_names_and_clients_need_a_topic() {
    let scene = fixture::scene(&[("orders", 1), ("topic-1", 1)], &["p1"], &["c1"]);
    let text = |addition| Draft::new(addition, &scene, Some("orders")).expect("there is a topic").line();
    assert!(text(Addition::Topic).contains("--topic topic-2 "));
    assert!(text(Addition::Producer).starts_with("producer p2 --topic orders "));
    assert!(text(Addition::Consumer).starts_with("consumer c2 --topic orders "));
    assert!(text(Addition::Group).contains("--group group-1 "));
    assert_eq!([free_client(&scene, "me"), free_client(&scene, "p")], ["me", "p"]);
    assert_eq!(free_client(&scene, "p1"), "p11");
    let broker = text(Addition::Broker);
    let id: i32 = broker.split(' ').nth(1).and_then(|id| id.parse().ok()).expect("an id");
    assert!(!scene.brokers.contains_key(&id), "{broker}");
    assert_eq!(Draft::new(Addition::Producer, &Scene::default(), None), None);
    let topic = Draft::new(Addition::Topic, &Scene::default(), None).expect("it needs nothing");
    assert_eq!(
        crate::queries::check_draft(&topic).map(|(_, text)| text).as_deref(),
        Some("There are no brokers yet. Add one first.")
    );
    for addition in Addition::ALL {
        Line::parse(&text(addition)).expect("a valid script line");
    }
    Line::parse(&member_line(&scene, "g 1", None).expect("there is a topic")).expect("a valid script line");
}

#[test]
fn a_form_becomes_a_line() {
    let scene = fixture::scene(&[("orders", 1)], &["p1"], &["c1"]);
    let mut draft = Draft::new(Addition::Producer, &scene, None).expect("there is a topic");
    draft.fields[2].value = String::new();
    draft.fields[3].value = String::new();
    draft.fields[5].value = " linger.ms=50  batch.size=9 ".into();
    let expected = "producer p2 --topic orders --command-property acks=all --command-property linger.ms=50 \
                    --command-property batch.size=9";
    assert_eq!(draft.line(), expected);
    assert_eq!(crate::queries::check_draft(&draft), None);
    draft.fields[5].value = "acks".into();
    assert!(Line::parse(&draft.line()).is_err(), "the parser rejects an invalid form");
}

#[test]
fn a_form_reports_its_invalid_field() {
    let scene = fixture::scene(&[("orders", 1)], &["p1"], &["c1"]);
    let error_for = |addition, field: usize, value: &str| {
        let mut draft = Draft::new(addition, &scene, None).expect("there is a topic");
        assert_eq!(crate::queries::check_draft(&draft), None, "the defaults are valid");
        draft.fields[field].value = value.into();
        crate::queries::check_draft(&draft).map(|(at, text)| (at == field).then_some(text).expect("that field"))
    };
    for value in ["-5", "0", "many", "1.5", "10001", "99999999999999999999999"] {
        assert!(error_for(Addition::Topic, 1, value).is_some_and(|text| text.contains("from 1 to 10000")), "{value}");
        assert!(error_for(Addition::Topic, 2, value).is_some_and(|text| text.contains("number of brokers")), "{value}");
    }
    assert_eq!(error_for(Addition::Topic, 1, " 12 "), None);
    assert_eq!(error_for(Addition::Topic, 1, ""), None, "Kafka has a default");
    assert_eq!(error_for(Addition::Topic, 0, "orders").as_deref(), Some("orders already exists."));
    assert!(error_for(Addition::Topic, 0, "my orders").is_some_and(|text| text.contains("ASCII alphanumerics")));
    assert!(error_for(Addition::Topic, 3, "retention.ms=1000 segment.bytes=x").is_some());
    assert!(error_for(Addition::Topic, 3, "colour=red").is_some());
    assert_eq!(error_for(Addition::Topic, 3, "retention.ms=1000"), None);
    assert!(error_for(Addition::Producer, 0, "c1").is_some() && error_for(Addition::Consumer, 0, "").is_some());
    let existing_id = scene.brokers.keys().next().expect("a broker").to_string();
    assert!(error_for(Addition::Broker, 0, &existing_id).is_some());
}

//! Tests that invalid SQL, requests, and internal topic records cause errors rather than panics.

use crate::connect::{ONE_BROKER, assert_passes, connector};
use kafka_terrarium::base::Rng;
use kafka_terrarium::connect::{Sql, Systems};

fn pick<'a>(rng: &mut Rng, choices: &[&'a str]) -> &'a str {
    choices[rng.below(choices.len() as u64) as usize]
}

#[test]
fn malformed_statements_are_rejected_and_change_nothing() {
    let statements = [
        "CREATE TABLE t ( id INT , name VARCHAR ( 9 ) )",
        "INSERT INTO t ( id , name ) VALUES ( 1 , 'a' ) , ( 2 , 'é''' )",
        "INSERT INTO t VALUES ( NULL , -1.5 )",
        "UPDATE t SET name = 'b' WHERE id = 1",
        "DELETE FROM t WHERE name = true ;",
    ];
    let (mut rng, mut systems, mut executed) = (Rng::stream(1, "sql"), Systems::default(), 0);
    let select = Sql::parse("SELECT * FROM t").unwrap();
    for _ in 0..2_000 {
        let mut words: Vec<&str> = pick(&mut rng, &statements).split(' ').collect();
        for _ in 0..rng.below(3) {
            let at = rng.below(words.len() as u64) as usize;
            words[at] = pick(&mut rng, &["", "(", ")", ",", "'", "ü", "id", "9223372036854775807", "="]);
        }
        let Ok(sql) = Sql::parse(&words.join(" ")) else { continue };
        let before = systems.clone();
        match systems.execute(&sql) {
            Ok(_) => executed += 1,
            Err(_) if executed < 100 => assert_eq!(systems.execute(&select), before.clone().execute(&select)),
            Err(_) => assert_eq!(systems.row_count("t"), before.row_count("t")),
        }
    }
    assert!(executed > 200, "{executed}");
}

#[test]
fn a_worker_survives_strange_requests_and_records() {
    let mut rng = Rng::stream(1, "rest");
    let mut script =
        format!("{ONE_BROKER}worker w1 --set offset.storage.partitions=1 --set status.storage.partitions=1\n");
    let keys = ["connector-a", "task-a-0", "task-a--1", "commit-a", "target-state-a", "status-task-a-9", "[\"a\",1]"];
    let values =
        ["{}", "x", r#"{"tasks":1}"#, r#"{"tasks":-3}"#, r#"{"properties":{"connector.class":"JdbcSource"}}"#, "[{}]"];
    for _ in 0..30 {
        script += &connector("a", "FileStreamSource", r#""file":"f","topic":"t""#);
        let (topic, key) = (pick(&mut rng, &["configs", "configs", "offsets", "status"]), pick(&mut rng, &keys));
        script += &format!(
            "echo '{key}|{}' | kafka-console-producer.sh --topic connect-{topic} --property parse.key=true \
             --property 'key.separator=|'\ncurl -s -X {} -H 'Content-Type: application/json' -d '{}' 'localhost:8083/connectors{}'\n",
            pick(&mut rng, &values),
            pick(&mut rng, &["GET", "PUT", "POST", "DELETE"]),
            pick(&mut rng, &values),
            pick(
                &mut rng,
                &["", "/a", "/a/tasks", "/a/config", "/a/tasks/-1/restart", "/a/offsets", "/%ff/status", "/a/restart"]
            ),
        );
    }
    script += &connector("b", "FileStreamSource", r#""file":"f","topic":"t""#);
    assert_passes(&format!("{script}echo x > f\nrun until copied(b) = 1 within 20s"), 1);
}

#[test]
fn a_connector_name_that_is_too_long_for_an_assignment_is_rejected() {
    let create = |name: &str| connector(name, "FileStreamSource", r#""file":"f","topic":"t""#);
    let script = format!(
        "{ONE_BROKER}worker w1\nrun 10s\n{}expect output matches \"Invalid connector name: it is 32768 bytes long\"\n\
         {}echo x > f\nrun until copied(b) = 1 within 20s",
        create(&"x".repeat(32_768)).replace("-sf", "-s"),
        create("b"),
    );
    assert_passes(&script, 1);
}

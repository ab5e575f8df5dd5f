//! The glossary agrees with the engine's guarantees and configs.

use crate::check::GUARANTEES;
use crate::queries::catalog;
use terrarium_model::forms::Owner;
use terrarium_model::terms::{Holder, term_for_guarantee, terms};

#[test]
fn every_guarantee_has_a_term() {
    for (guarantee, title) in GUARANTEES {
        assert_eq!(term_for_guarantee(guarantee).map(|term| term.name), Some(title));
    }
    assert_eq!(terms().iter().filter(|term| term.law.is_some()).count(), GUARANTEES.len());
}

#[test]
fn every_glossary_setting_is_a_kafka_config() {
    for term in terms() {
        let Some((holder, name)) = term.setting else { continue };
        let owner = match holder {
            Holder::Topic => Owner::Topic("t".into()),
            Holder::Broker => Owner::Broker(1),
            Holder::Producer => Owner::Producer("p".into()),
            Holder::Consumer => Owner::Consumer("c".into()),
        };
        let known = catalog(&owner).configs;
        let config = known.iter().find(|config| config.name == name);
        let is_zookeeper_config = crate::cluster::config_defs::zookeeper_config(name).is_some();
        assert!(is_zookeeper_config || config.is_some_and(|config| config.meaning.is_some()), "{}: {name}", term.name);
    }
}

//! Tests SASL authentication from an external client. The expected responses come from Kafka 4.1.1.

use super::{Client, batch};
use bytes::Bytes;
use kafka_terrarium::base::Rng;
use kafka_terrarium::cluster::STANDARD_AUTHORIZER;
use kafka_terrarium::sim::ClusterSpec;
use kafka_terrarium::wire::messages::{SaslAuthenticateRequest, SaslHandshakeRequest, SaslHandshakeResponse};
use kafka_terrarium::wire::sasl::scram::{Challenge, ClientFirst};
use kafka_terrarium::wire::sasl::{Jaas, Scram};
use kafka_terrarium::wire::{ApiKey, ErrorCode, RequestKind, ResponseKind};

const USERS: &str =
    r#"org.apache.kafka.common.security.plain.PlainLoginModule required user_bob="b\"; x" user_root=r;"#;

fn client() -> Client {
    let configs = [
        ("sasl.enabled.mechanisms", "SCRAM-SHA-256,PLAIN"),
        ("listener.name.sasl_plaintext.plain.sasl.jaas.config", USERS),
        ("authorizer.class.name", STANDARD_AUTHORIZER),
        ("super.users", "User:ANONYMOUS;User:root"),
    ];
    let mut spec = ClusterSpec::single();
    spec.configs.extend(configs.map(|(name, value)| (name.into(), value.into())));
    Client::connect_to(spec)
}

impl Client {
    /// Opens a new connection and sends a SaslHandshake request.
    fn handshake(&mut self, version: i16, mechanism: &'static str) -> SaslHandshakeResponse {
        self.conn = self.world.external_connect(1).expect("broker 1");
        self.wait(1);
        let body = SaslHandshakeRequest::default().with_mechanism(mechanism.into()).into();
        let ResponseKind::SaslHandshake(response) = self.request(ApiKey::SaslHandshake, version, body) else {
            panic!()
        };
        response
    }

    /// Sends a SASL token. Returns the broker's token, or its error message.
    fn authenticate(&mut self, token: &str) -> Result<Bytes, String> {
        let body = SaslAuthenticateRequest::default().with_auth_bytes(token.to_owned().into()).into();
        let ResponseKind::SaslAuthenticate(response) = self.request(ApiKey::SaslAuthenticate, 2, body) else {
            panic!()
        };
        match (ErrorCode(response.error_code), self.world.external_is_open(self.conn)) {
            (ErrorCode::NONE, true) => Ok(response.auth_bytes),
            (ErrorCode::SASL_AUTHENTICATION_FAILED, false) => Err(response.error_message.expect("why").to_string()),
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn requests_before_authentication_are_rejected() {
    let mut client = client();
    let is_disconnected = |client: &mut Client| {
        client.send(ApiKey::Metadata, 9, RequestKind::Metadata(Default::default()));
        client.world.external_take(client.conn).is_empty() && !client.world.external_is_open(client.conn)
    };
    assert!(is_disconnected(&mut client));
    client.handshake(1, "PLAIN");
    assert!(is_disconnected(&mut client));
    let response = client.handshake(1, "SCRAM-SHA-512");
    assert_eq!(ErrorCode(response.error_code), ErrorCode::UNSUPPORTED_SASL_MECHANISM);
    assert_eq!(response.mechanisms.iter().map(|name| name.as_str()).collect::<Vec<_>>(), ["PLAIN", "SCRAM-SHA-256"]);
    assert!(!client.world.external_is_open(client.conn));
}

#[test]
fn plain_checks_the_password_and_the_acls_see_the_user() {
    let mut client = client();
    for (token, message) in [
        ("\0bob\0r", "Authentication failed: Invalid username or password"),
        ("\0eve\0r", "Authentication failed: Invalid username or password"),
        ("\0bob\0", "Authentication failed: password not specified"),
        ("bob", "Invalid SASL/PLAIN response: expected 3 tokens, got 1"),
        ("bob\0root\0r", "Authentication failed: Client requested an authorization id that is different from username"),
    ] {
        client.handshake(1, "PLAIN");
        assert_eq!(client.authenticate(token), Err(message.into()));
    }
    for (token, error) in [("\0bob\0b\"; x", ErrorCode::TOPIC_AUTHORIZATION_FAILED), ("\0root\0r", ErrorCode::NONE)] {
        client.handshake(1, "PLAIN");
        assert_eq!(client.authenticate(token), Ok(Bytes::new()));
        assert_eq!(ErrorCode(client.produce(9, 1, batch(1)).error_code), error);
    }
}

#[test]
fn handshake_v0_is_followed_by_raw_tokens() {
    let mut client = client();
    for (token, responses) in [("\0root\0wrong", vec![]), ("\0root\0r", vec![Bytes::from_static(&[0; 4])])] {
        client.handshake(0, "PLAIN");
        client.world.external_send(client.conn, token.into());
        client.wait(500);
        assert_eq!(client.world.external_is_open(client.conn), !responses.is_empty());
        assert_eq!(client.world.external_take(client.conn), responses);
    }
    assert_eq!(client.produce(9, 1, batch(1)).error_code, 0);
}

#[test]
fn scram_checks_the_proof_and_a_recorded_proof_replays_in_another_history() {
    let (mut client, mut other) = (client(), client());
    other.configure("--user bob --add-config SCRAM-SHA-256=[password=b]");
    for client in [&mut client, &mut other] {
        client.configure("--user a,b=c --add-config SCRAM-SHA-256=[password=secret]");
    }
    let first = ClientFirst::new("a,b=c", "abc".into());
    let start = |client: &mut Client| {
        client.handshake(1, "SCRAM-SHA-256");
        client.authenticate(&first.text())
    };
    let challenge = Challenge::parse(Scram::Sha256, first.clone(), &start(&mut client).unwrap()).unwrap();
    let proof = |password| challenge.prove(&Scram::Sha256.salted(password, &challenge.salt, challenge.iterations));
    let signature = client.authenticate(&proof("secret")).expect("the credentials are valid");
    let rejection =
        "Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-256";
    for (last, response) in [
        (proof("secret"), Ok(signature)),
        (proof("guess"), Err(rejection.into())),
        (proof("secret").replace("r=abc", "r=abcabc"), Err(rejection.into())),
    ] {
        start(&mut other).expect("the user is known");
        assert_eq!(other.authenticate(&last), response);
    }
    client.configure("--user a,b=c --delete-config SCRAM-SHA-256");
    assert_eq!(start(&mut client), Err(rejection.into()));
}

/// Uses the example from RFC 7677.
#[test]
fn scram_follows_the_rfc_and_rejects_malformed_messages() {
    let nonce = "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
    let first = ClientFirst::parse(b"n,,n=user,r=rOprNGfwEbeRWgbNEkqO").unwrap();
    let server_first = format!("r={nonce},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
    let challenge = Challenge::parse(Scram::Sha256, first.clone(), server_first.as_bytes()).unwrap();
    let salted = Scram::Sha256.salted("pencil", &challenge.salt, 4_096);
    let (last, credential) = (challenge.prove(&salted), Scram::Sha256.credential(&salted, Bytes::new(), 4_096));
    assert_eq!(last, format!("c=biws,r={nonce},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="));
    assert_eq!(
        challenge.verify(last.as_bytes(), &credential).unwrap(),
        "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="
    );

    let mut rng = Rng::stream(1, "logins");
    let mut damaged = |text: &str| {
        let (mut bytes, symbols) = (text.as_bytes().to_vec(), b",=;\"'\\\0 a2\xff");
        for _ in 0..=rng.below(3) {
            bytes[rng.below(text.len() as u64) as usize] = symbols[rng.below(symbols.len() as u64) as usize];
        }
        bytes.truncate(rng.below(4 * text.len() as u64) as usize);
        bytes
    };
    for _ in 0..5_000 {
        let bytes = damaged(&last);
        assert_eq!(challenge.verify(&bytes, &credential).is_ok(), bytes == last.as_bytes());
        let bytes = damaged(&first.text());
        assert!(ClientFirst::parse(&bytes).is_none_or(|read| read.text().as_bytes() == bytes));
        let read = Challenge::parse(Scram::Sha256, first.clone(), &damaged(&server_first));
        assert!(read.is_none_or(|read| read.text().starts_with("r=rOprNGfwEbeRWgbNEkqO")));
        let text = String::from_utf8_lossy(&damaged(USERS)).into_owned();
        assert!(Jaas::parse(&text).is_err() || text.trim_end().ends_with(';'), "{text}");
    }
}

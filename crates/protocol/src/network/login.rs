//! The client's end of a SASL login (`SaslClientAuthenticator`): what to send after each answer of the broker.

use crate::base::Rng;
use crate::wire::messages::{SaslAuthenticateRequest, SaslHandshakeRequest, SaslHandshakeResponse};
use crate::wire::sasl::scram::{Challenge, ClientFirst, derived};
use crate::wire::sasl::{Mechanism, Scram};
use crate::wire::{ApiKey, ErrorCode, RequestKind, ResponseKind, StrBytes};
use bytes::Bytes;

/// Who a client logs in as.
#[derive(Clone, Debug)]
pub struct Login {
    mechanism: Mechanism,
    user: String,
    password: String,
    /// The last salt and iterations with their salted password, which takes milliseconds to work out.
    salted: Option<((Bytes, i32), Vec<u8>)>,
}

/// Why a broker has not let a client in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoginFailure {
    /// The error.
    pub error: ErrorCode,
    /// Kafka's words for it.
    pub message: String,
}

/// What follows an answer.
pub(super) enum Next {
    Send(ApiKey, Box<RequestKind>),
    Done,
    Failed(LoginFailure),
}

impl Login {
    /// A user with a password.
    pub fn new(mechanism: Mechanism, user: &str, password: &str) -> Self {
        Self { mechanism, user: user.into(), password: password.into(), salted: None }
    }

    /// Takes an answer on a new connection. `first` keeps SCRAM's first message until the broker has answered it.
    pub(super) fn next(&mut self, answer: &ResponseKind, first: &mut Option<Box<ClientFirst>>, rng: &mut Rng) -> Next {
        let token = match (answer, self.mechanism) {
            (ResponseKind::ApiVersions(_), mechanism) => {
                let request =
                    SaslHandshakeRequest::default().with_mechanism(StrBytes::from_static_str(mechanism.name()));
                return Next::Send(ApiKey::SaslHandshake, Box::new(request.into()));
            }
            (ResponseKind::SaslHandshake(body), _) if body.error_code != 0 => return Next::Failed(self.refused(body)),
            (ResponseKind::SaslHandshake(_), Mechanism::Plain) => format!("\0{}\0{}", self.user, self.password),
            (ResponseKind::SaslHandshake(_), Mechanism::Scram(_)) => {
                first.insert(Box::new(ClientFirst::new(&self.user, derived(&rng.bytes16())))).text()
            }
            (ResponseKind::SaslAuthenticate(body), _) if body.error_code != 0 => {
                let message = body.error_message.as_deref().unwrap_or_default().into();
                return Next::Failed(LoginFailure { error: ErrorCode(body.error_code), message });
            }
            (ResponseKind::SaslAuthenticate(body), mechanism) => match (mechanism, first.take()) {
                (Mechanism::Scram(scram), Some(first)) => self.prove(scram, *first, &body.auth_bytes),
                _ => return Next::Done,
            },
            (other, _) => panic!("a response of another kind than its request: {other:?}"),
        };
        let request = SaslAuthenticateRequest::default().with_auth_bytes(token.into());
        Next::Send(ApiKey::SaslAuthenticate, Box::new(request.into()))
    }

    fn prove(&mut self, scram: Scram, first: ClientFirst, message: &[u8]) -> String {
        let challenge = Challenge::parse(scram, first, message).expect("the world's brokers speak SCRAM");
        let asked = (challenge.salt.clone(), challenge.iterations);
        self.salted.take_if(|(known, _)| *known != asked);
        let work_out = || (asked, scram.salted(&self.password, &challenge.salt, challenge.iterations));
        challenge.prove(&self.salted.get_or_insert_with(work_out).1)
    }

    fn refused(&self, answer: &SaslHandshakeResponse) -> LoginFailure {
        let (error, name) = (ErrorCode(answer.error_code), self.mechanism.name());
        let what = match error {
            ErrorCode::UNSUPPORTED_SASL_MECHANISM => {
                format!("Client SASL mechanism '{name}' not enabled in the server")
            }
            _ => format!("Unexpected handshake request with client mechanism {name}"),
        };
        let enabled: Vec<&str> = answer.mechanisms.iter().map(StrBytes::as_str).collect();
        LoginFailure { error, message: format!("{what}, enabled mechanisms are [{}]", enabled.join(", ")) }
    }
}

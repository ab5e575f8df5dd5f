//! The client side of SASL authentication (`SaslClientAuthenticator`).
//!
//! It decides what to send after each response from the broker.

use crate::base::Rng;
use crate::wire::messages::{SaslAuthenticateRequest, SaslHandshakeRequest, SaslHandshakeResponse};
use crate::wire::sasl::scram::{Challenge, ClientFirst, derived};
use crate::wire::sasl::{Mechanism, Scram};
use crate::wire::{ApiKey, ErrorCode, RequestKind, ResponseKind, StrBytes};
use bytes::Bytes;

#[derive(Clone, Debug)]
pub struct Login {
    mechanism: Mechanism,
    user: String,
    password: String,
    /// Caches the salted password for the most recent salt and iteration count, because it takes milliseconds to
    /// compute.
    salted_password: Option<((Bytes, i32), Vec<u8>)>,
}

/// Why a broker rejected a client's login.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoginFailure {
    pub error: ErrorCode,
    /// Kafka's error message.
    pub message: String,
}

/// The next step after a response.
pub(super) enum NextLoginStep {
    Send(ApiKey, Box<RequestKind>),
    Done,
    Failed(LoginFailure),
}

impl Login {
    pub fn new(mechanism: Mechanism, user: &str, password: &str) -> Self {
        Self { mechanism, user: user.into(), password: password.into(), salted_password: None }
    }

    /// Handles a response on a new connection. `client_first` stores SCRAM's first message until the broker responds to it.
    pub(super) fn handle_response(
        &mut self,
        response: &ResponseKind,
        client_first: &mut Option<Box<ClientFirst>>,
        rng: &mut Rng,
    ) -> NextLoginStep {
        let token = match (response, self.mechanism) {
            (ResponseKind::ApiVersions(_), mechanism) => {
                let request =
                    SaslHandshakeRequest::default().with_mechanism(StrBytes::from_static_str(mechanism.name()));
                return NextLoginStep::Send(ApiKey::SaslHandshake, Box::new(request.into()));
            }
            (ResponseKind::SaslHandshake(body), _) if body.error_code != 0 => {
                return NextLoginStep::Failed(self.handshake_failure(body));
            }
            (ResponseKind::SaslHandshake(_), Mechanism::Plain) => format!("\0{}\0{}", self.user, self.password),
            (ResponseKind::SaslHandshake(_), Mechanism::Scram(_)) => {
                client_first.insert(Box::new(ClientFirst::new(&self.user, derived(&rng.bytes16())))).text()
            }
            (ResponseKind::SaslAuthenticate(body), _) if body.error_code != 0 => {
                let message = body.error_message.as_deref().unwrap_or_default().into();
                return NextLoginStep::Failed(LoginFailure { error: ErrorCode(body.error_code), message });
            }
            (ResponseKind::SaslAuthenticate(body), mechanism) => match (mechanism, client_first.take()) {
                (Mechanism::Scram(scram), Some(client_first)) => {
                    self.client_final_message(scram, *client_first, &body.auth_bytes)
                }
                _ => return NextLoginStep::Done,
            },
            (other, _) => panic!("the response type does not match the request: {other:?}"),
        };
        let request = SaslAuthenticateRequest::default().with_auth_bytes(token.into());
        NextLoginStep::Send(ApiKey::SaslAuthenticate, Box::new(request.into()))
    }

    fn client_final_message(&mut self, scram: Scram, client_first: ClientFirst, message: &[u8]) -> String {
        let challenge =
            Challenge::parse(scram, client_first, message).expect("simulated brokers send valid SCRAM challenges");
        let params = (challenge.salt.clone(), challenge.iterations);
        self.salted_password.take_if(|(cached, _)| *cached != params);
        let compute = || (params, scram.salted(&self.password, &challenge.salt, challenge.iterations));
        challenge.prove(&self.salted_password.get_or_insert_with(compute).1)
    }

    fn handshake_failure(&self, response: &SaslHandshakeResponse) -> LoginFailure {
        let (error, name) = (ErrorCode(response.error_code), self.mechanism.name());
        let reason = match error {
            ErrorCode::UNSUPPORTED_SASL_MECHANISM => {
                format!("Client SASL mechanism '{name}' not enabled in the server")
            }
            _ => format!("Unexpected handshake request with client mechanism {name}"),
        };
        let enabled: Vec<&str> = response.mechanisms.iter().map(StrBytes::as_str).collect();
        LoginFailure { error, message: format!("{reason}, enabled mechanisms are [{}]", enabled.join(", ")) }
    }
}

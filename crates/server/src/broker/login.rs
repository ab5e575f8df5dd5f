//! Authenticates clients with SaslHandshake and SaslAuthenticate (`SaslServerAuthenticator`).
//!
//! With `sasl.enabled.mechanisms` set, a broker behaves like a Kafka broker with two listeners. External clients use
//! SASL_PLAINTEXT, as do simulated clients that start with a handshake. All other simulated machines use PLAINTEXT.
//! Both listeners share one address, because external clients can be recognized by the raw bytes they send.

use super::{Broker, ConfigLayers, Serving, str_bytes};
use crate::base::{ConnId, OrdMap, SimDuration};
use crate::cluster::config_defs::list_parts;
use crate::machine::{Ctx, Fact};
use crate::network::Pending;
use crate::wire::messages::{SaslAuthenticateResponse, SaslHandshakeResponse};
use crate::wire::sasl::scram::{Challenge, ClientFirst, Credential};
use crate::wire::sasl::{Jaas, Mechanism, Scram};
use crate::wire::{ApiKey, ErrorCode, Message, Request, RequestKind, Response};
use bytes::Bytes;
use std::sync::Arc;

const MECHANISMS: &str = "sasl.enabled.mechanisms";
const PLAIN_USERS: &str = "listener.name.sasl_plaintext.plain.sasl.jaas.config";

const AUTHORIZATION_ID_MISMATCH: &str =
    "Authentication failed: Client requested an authorization id that is different from username";

/// The SASL settings and the logins in progress.
#[derive(Clone, Debug)]
pub(super) struct Logins {
    mechanisms: Vec<Mechanism>,
    plain_users: Arc<Jaas>,
    /// `connection.failed.authentication.delay.ms`.
    failure_delay: SimDuration,
    stages: OrdMap<ConnId, Stage>,
}

#[derive(Clone, Debug)]
enum Stage {
    /// The client has sent ApiVersions, so the handshake must come next.
    Handshake,
    Tokens(Exchange),
}

/// The token exchange that follows a handshake.
#[derive(Clone, Debug)]
struct Exchange {
    mechanism: Mechanism,
    /// With SaslHandshake v0, tokens arrive as raw frames instead of SaslAuthenticate requests.
    uses_raw_frames: bool,
    challenge: Option<Arc<(Challenge, Credential)>>,
}

/// A failed login.
struct LoginFailure {
    /// Kafka's message to the client, which never reveals whether a user exists.
    message: String,
    /// The actual cause, for the trace.
    reason: String,
}

impl Logins {
    pub(super) fn new(file: &ConfigLayers<'_>, ctx: &mut Ctx<'_>) -> Self {
        let names: Vec<&str> = file.explicit_value(MECHANISMS).into_iter().flat_map(list_parts).collect();
        for name in names.iter().filter(|name| Mechanism::named(name).is_none()) {
            ctx.fact(Fact::ConfigNotBuilt { name: format!("{MECHANISMS}={name}").into() });
        }
        let plain_users =
            file.explicit_value(PLAIN_USERS).map(|text| Jaas::parse(text).expect("the JAAS config was validated"));
        Self {
            mechanisms: Mechanism::ALL.into_iter().filter(|mechanism| names.contains(&mechanism.name())).collect(),
            plain_users: Arc::new(plain_users.unwrap_or_default()),
            failure_delay: file.millis("connection.failed.authentication.delay.ms"),
            stages: OrdMap::new(),
        }
    }

    /// Drops a connection's login state.
    pub(super) fn forget(&mut self, conn: ConnId) {
        self.stages.remove(&conn);
    }

    /// Validates a PLAIN token and returns the username.
    fn check_plain(&self, token: &[u8]) -> Result<String, LoginFailure> {
        let reject = |message: &str| Err(LoginFailure { message: message.into(), reason: message.into() });
        let text = String::from_utf8_lossy(token);
        let parts: Vec<&str> = text.splitn(4, '\0').collect();
        let (authorization_id, user, password) = match parts[..] {
            [_, "", _] => return reject("Authentication failed: username not specified"),
            [_, _, ""] => return reject("Authentication failed: password not specified"),
            [authorization_id, user, password] => (authorization_id, user, password),
            _ => return reject(&format!("Invalid SASL/PLAIN response: expected 3 tokens, got {}", parts.len())),
        };
        let cause = match self.plain_users.get(&format!("user_{user}")) {
            None => format!("{PLAIN_USERS} has no such user"),
            Some(expected) if expected != password => "the password is wrong".into(),
            Some(_) if !authorization_id.is_empty() && authorization_id != user => {
                return reject(AUTHORIZATION_ID_MISMATCH);
            }
            Some(_) => return Ok(user.into()),
        };
        let message = "Authentication failed: Invalid username or password".into();
        Err(LoginFailure { message, reason: format!("{user} cannot log in with PLAIN, because {cause}") })
    }
}

impl Broker {
    /// Returns `true` if the connection's next message must be part of its login.
    pub(super) fn is_logging_in(&self, conn: ConnId) -> bool {
        if self.logins.mechanisms.is_empty() || self.server.user(conn).is_some() {
            return false;
        }
        self.server.peek(conn).is_some_and(|message| match message {
            Message::Request(request) => request.api == ApiKey::SaslHandshake || self.logins.stages.contains_key(&conn),
            _ => true,
        })
    }

    /// Handles a raw token frame if one is expected. Returns `true` if it handled one.
    pub(super) fn serve_raw_token(&mut self, conn: ConnId, ctx: &mut Ctx<'_>) -> bool {
        let exchange = match self.logins.stages.get(&conn) {
            Some(Stage::Tokens(exchange)) if exchange.uses_raw_frames => exchange.clone(),
            _ => return false,
        };
        let Some(token) = self.server.next_frame(conn) else { return false };
        self.logins.forget(conn);
        match self.evaluate_token(conn, exchange, &token, ctx) {
            Ok(reply) => ctx.send(conn, Message::Frame(reply)),
            Err(failure) => self.reject_login(conn, None, failure.reason, ctx),
        }
        true
    }

    /// Handles a request from a client that hasn't authenticated yet.
    pub(super) fn serve_login(&mut self, conn: ConnId, request: &Arc<Request>, serving: &mut Serving<'_, '_>) {
        let (pending, ctx) = (Pending::new(conn, request), &mut *serving.ctx);
        let too_early = || format!("the client sends {:?} before it has logged in with SASL", request.api);
        match (self.logins.stages.remove(&conn), &request.body) {
            (None, RequestKind::ApiVersions(_)) => {
                self.logins.stages.insert(conn, Stage::Handshake);
                self.serve(conn, request, serving);
            }
            (None | Some(Stage::Handshake), RequestKind::SaslHandshake(body)) => {
                self.handle_sasl_handshake(&pending, &body.mechanism, ctx);
            }
            (None | Some(Stage::Handshake), _) => self.server.hang_up(conn, too_early(), ctx),
            (Some(Stage::Tokens(exchange)), RequestKind::SaslAuthenticate(body)) => {
                let response = SaslAuthenticateResponse::default();
                match self.evaluate_token(conn, exchange, &body.auth_bytes, ctx) {
                    Ok(token) => self.server.respond(&pending, response.with_auth_bytes(token).into(), ctx),
                    Err(LoginFailure { message, reason }) => {
                        let response = response
                            .with_error_code(ErrorCode::SASL_AUTHENTICATION_FAILED.0)
                            .with_error_message(Some(str_bytes(&message)));
                        self.reject_login(conn, Some(pending.response(response.into())), reason, ctx);
                    }
                }
            }
            (Some(Stage::Tokens(_)), RequestKind::SaslHandshake(_)) => {
                let response = SaslHandshakeResponse::default().with_error_code(ErrorCode::ILLEGAL_SASL_STATE.0);
                let reason = "the client sends a second SaslHandshake".into();
                self.reject_login(conn, Some(pending.response(response.into())), reason, ctx);
            }
            (Some(Stage::Tokens(_)), _) => self.reject_login(conn, None, too_early(), ctx),
        }
    }

    fn handle_sasl_handshake(&mut self, pending: &Pending, requested: &str, ctx: &mut Ctx<'_>) {
        let enabled = &self.logins.mechanisms;
        let names = enabled.iter().map(|mechanism| str_bytes(mechanism.name()));
        let response = SaslHandshakeResponse::default().with_mechanisms(names.collect());
        let Some(mechanism) = Mechanism::named(requested).filter(|mechanism| enabled.contains(mechanism)) else {
            let response = response.with_error_code(ErrorCode::UNSUPPORTED_SASL_MECHANISM.0);
            let reason = format!("the client wants to log in with {requested}, which is not enabled");
            return self.reject_login(pending.conn, Some(pending.response(response.into())), reason, ctx);
        };
        let exchange = Exchange { mechanism, uses_raw_frames: pending.version == 0, challenge: None };
        self.logins.stages.insert(pending.conn, Stage::Tokens(exchange));
        self.server.respond(pending, response.into(), ctx);
    }

    /// Processes the client's token and returns the broker's reply.
    fn evaluate_token(
        &mut self,
        conn: ConnId,
        exchange: Exchange,
        token: &[u8],
        ctx: &mut Ctx<'_>,
    ) -> Result<Bytes, LoginFailure> {
        let (user, reply) = match (exchange.mechanism, exchange.challenge.as_deref()) {
            (Mechanism::Plain, _) => (self.logins.check_plain(token)?, String::new()),
            (Mechanism::Scram(scram), None) => {
                let (challenge, credential) = self.scram_challenge(scram, token)?;
                let reply = challenge.text();
                let challenge = Some(Arc::new((challenge, credential)));
                self.logins.stages.insert(conn, Stage::Tokens(Exchange { challenge, ..exchange }));
                return Ok(reply.into());
            }
            (Mechanism::Scram(scram), Some((challenge, credential))) => {
                let user = &challenge.first.user;
                (user.clone(), challenge.verify(token, credential).map_err(|cause| scram_failure(scram, user, cause))?)
            }
        };
        self.server.log_in(conn, &user);
        ctx.fact(Fact::LoggedIn { user: user.into(), mechanism: exchange.mechanism.name().into() });
        Ok(reply.into())
    }

    fn scram_challenge(&self, scram: Scram, token: &[u8]) -> Result<(Challenge, Credential), LoginFailure> {
        let first = ClientFirst::parse(token);
        let first = first.ok_or_else(|| scram_failure(scram, "the client", "its first message is not SCRAM"))?;
        let credential = self.metadata.scram_credential(&first.user, scram).filter(|_| !first.has_token);
        let credential = credential.ok_or_else(|| scram_failure(scram, &first.user, "there is no such credential"))?;
        if first.acts_as.as_ref().is_some_and(|other| *other != first.user) {
            return Err(LoginFailure {
                message: AUTHORIZATION_ID_MISMATCH.into(),
                reason: AUTHORIZATION_ID_MISMATCH.into(),
            });
        }
        Ok((Challenge::new(scram, first, credential), credential.clone()))
    }

    /// Fails a login after a delay, to slow down password guessing.
    fn reject_login(&mut self, conn: ConnId, response: Option<Response>, reason: String, ctx: &mut Ctx<'_>) {
        self.server.hang_up_at(conn, ctx.after(self.logins.failure_delay), response, reason);
    }
}

fn scram_failure(scram: Scram, user: &str, cause: &str) -> LoginFailure {
    let name = scram.name();
    LoginFailure {
        message: format!(
            "Authentication failed during authentication due to invalid credentials with SASL mechanism {name}"
        ),
        reason: format!("{user} cannot log in with {name}, because {cause}"),
    }
}

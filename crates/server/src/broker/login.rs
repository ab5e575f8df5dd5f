//! Logging in with SASL (`SaslServerAuthenticator`): SaslHandshake and SaslAuthenticate.
//!
//! With `sasl.enabled.mechanisms` a broker acts like one of Kafka's with two listeners. Clients from outside the world come
//! in by SASL_PLAINTEXT, and so do simulated ones that begin with a handshake. The other machines of the world come in by
//! PLAINTEXT. Both have the same address here, since a client outside is known by sending bytes.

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

const OTHER_USER: &str = "Authentication failed: Client requested an authorization id that is different from username";

/// How clients may log in, and how far those have come that are doing so.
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
    /// The client knows the versions. The handshake must come next.
    Handshake,
    Tokens(Exchange),
}

/// The tokens that follow a handshake.
#[derive(Clone, Debug)]
struct Exchange {
    mechanism: Mechanism,
    /// After version 0 of the handshake, tokens come as frames of their own and not in SaslAuthenticate.
    is_bare: bool,
    challenge: Option<Arc<(Challenge, Credential)>>,
}

/// Why a login fails.
struct Refusal {
    /// What Kafka tells the client, which never says whether a user exists.
    message: String,
    /// What the trace is told.
    reason: String,
}

impl Logins {
    pub(super) fn new(file: &ConfigLayers<'_>, ctx: &mut Ctx<'_>) -> Self {
        let names: Vec<&str> = file.given(MECHANISMS).into_iter().flat_map(list_parts).collect();
        for name in names.iter().filter(|name| Mechanism::named(name).is_none()) {
            ctx.fact(Fact::ConfigNotBuilt { name: format!("{MECHANISMS}={name}").into() });
        }
        let plain_users = file.given(PLAIN_USERS).map(|text| Jaas::parse(text).expect("it was checked"));
        Self {
            mechanisms: Mechanism::ALL.into_iter().filter(|mechanism| names.contains(&mechanism.name())).collect(),
            plain_users: Arc::new(plain_users.unwrap_or_default()),
            failure_delay: file.millis("connection.failed.authentication.delay.ms"),
            stages: OrdMap::new(),
        }
    }

    /// A connection is gone.
    pub(super) fn forget(&mut self, conn: ConnId) {
        self.stages.remove(&conn);
    }

    /// The user whom a token of PLAIN logs in.
    fn check_plain(&self, token: &[u8]) -> Result<String, Refusal> {
        let refuse = |message: &str| Err(Refusal { message: message.into(), reason: message.into() });
        let text = String::from_utf8_lossy(token);
        let parts: Vec<&str> = text.splitn(4, '\0').collect();
        let (acts_as, user, password) = match parts[..] {
            [_, "", _] => return refuse("Authentication failed: username not specified"),
            [_, _, ""] => return refuse("Authentication failed: password not specified"),
            [acts_as, user, password] => (acts_as, user, password),
            _ => return refuse(&format!("Invalid SASL/PLAIN response: expected 3 tokens, got {}", parts.len())),
        };
        let why = match self.plain_users.get(&format!("user_{user}")) {
            None => format!("{PLAIN_USERS} has no such user"),
            Some(known) if known != password => "the password is wrong".into(),
            Some(_) if !acts_as.is_empty() && acts_as != user => return refuse(OTHER_USER),
            Some(_) => return Ok(user.into()),
        };
        let message = "Authentication failed: Invalid username or password".into();
        Err(Refusal { message, reason: format!("{user} cannot log in with PLAIN, because {why}") })
    }
}

impl Broker {
    /// Whether the next message of a connection has to be a part of its login.
    pub(super) fn is_logging_in(&self, conn: ConnId) -> bool {
        if self.logins.mechanisms.is_empty() || self.server.user(conn).is_some() {
            return false;
        }
        self.server.peek(conn).is_some_and(|message| match message {
            Message::Request(request) => request.api == ApiKey::SaslHandshake || self.logins.stages.contains_key(&conn),
            _ => true,
        })
    }

    /// Serves a token that comes without a request around it, if one is due; whether it was.
    pub(super) fn serve_bare_token(&mut self, conn: ConnId, ctx: &mut Ctx<'_>) -> bool {
        let exchange = match self.logins.stages.get(&conn) {
            Some(Stage::Tokens(exchange)) if exchange.is_bare => exchange.clone(),
            _ => return false,
        };
        let Some(token) = self.server.next_frame(conn) else { return false };
        self.logins.forget(conn);
        match self.take_token(conn, exchange, &token, ctx) {
            Ok(answer) => ctx.send(conn, Message::Frame(answer)),
            Err(refusal) => self.refuse_login(conn, None, refusal.reason, ctx),
        }
        true
    }

    /// Serves a request of a client that has not logged in yet.
    pub(super) fn serve_login(&mut self, conn: ConnId, request: &Arc<Request>, serving: &mut Serving<'_, '_>) {
        let (pending, ctx) = (Pending::new(conn, request), &mut *serving.ctx);
        let too_early = || format!("the client sends {:?} before it has logged in with SASL", request.api);
        match (self.logins.stages.remove(&conn), &request.body) {
            (None, RequestKind::ApiVersions(_)) => {
                self.logins.stages.insert(conn, Stage::Handshake);
                self.serve(conn, request, serving);
            }
            (None | Some(Stage::Handshake), RequestKind::SaslHandshake(body)) => {
                self.handshake(&pending, &body.mechanism, ctx);
            }
            (None | Some(Stage::Handshake), _) => self.server.hang_up(conn, too_early(), ctx),
            (Some(Stage::Tokens(exchange)), RequestKind::SaslAuthenticate(body)) => {
                let answer = SaslAuthenticateResponse::default();
                match self.take_token(conn, exchange, &body.auth_bytes, ctx) {
                    Ok(token) => self.server.respond(&pending, answer.with_auth_bytes(token).into(), ctx),
                    Err(Refusal { message, reason }) => {
                        let answer = answer
                            .with_error_code(ErrorCode::SASL_AUTHENTICATION_FAILED.0)
                            .with_error_message(Some(str_bytes(&message)));
                        self.refuse_login(conn, Some(pending.response(answer.into())), reason, ctx);
                    }
                }
            }
            (Some(Stage::Tokens(_)), RequestKind::SaslHandshake(_)) => {
                let answer = SaslHandshakeResponse::default().with_error_code(ErrorCode::ILLEGAL_SASL_STATE.0);
                let reason = "the client sends a second SaslHandshake".into();
                self.refuse_login(conn, Some(pending.response(answer.into())), reason, ctx);
            }
            (Some(Stage::Tokens(_)), _) => self.refuse_login(conn, None, too_early(), ctx),
        }
    }

    fn handshake(&mut self, pending: &Pending, wanted: &str, ctx: &mut Ctx<'_>) {
        let enabled = &self.logins.mechanisms;
        let names = enabled.iter().map(|mechanism| str_bytes(mechanism.name()));
        let answer = SaslHandshakeResponse::default().with_mechanisms(names.collect());
        let Some(mechanism) = Mechanism::named(wanted).filter(|mechanism| enabled.contains(mechanism)) else {
            let answer = answer.with_error_code(ErrorCode::UNSUPPORTED_SASL_MECHANISM.0);
            let reason = format!("the client wants to log in with {wanted}, which is not enabled");
            return self.refuse_login(pending.conn, Some(pending.response(answer.into())), reason, ctx);
        };
        let exchange = Exchange { mechanism, is_bare: pending.version == 0, challenge: None };
        self.logins.stages.insert(pending.conn, Stage::Tokens(exchange));
        self.server.respond(pending, answer.into(), ctx);
    }

    /// Takes a client's token, and gives the broker's.
    fn take_token(
        &mut self,
        conn: ConnId,
        exchange: Exchange,
        token: &[u8],
        ctx: &mut Ctx<'_>,
    ) -> Result<Bytes, Refusal> {
        let (user, answer) = match (exchange.mechanism, exchange.challenge.as_deref()) {
            (Mechanism::Plain, _) => (self.logins.check_plain(token)?, String::new()),
            (Mechanism::Scram(scram), None) => {
                let (challenge, credential) = self.challenge(scram, token)?;
                let answer = challenge.text();
                let challenge = Some(Arc::new((challenge, credential)));
                self.logins.stages.insert(conn, Stage::Tokens(Exchange { challenge, ..exchange }));
                return Ok(answer.into());
            }
            (Mechanism::Scram(scram), Some((challenge, credential))) => {
                let user = &challenge.first.user;
                (user.clone(), challenge.verify(token, credential).map_err(|why| scram_refusal(scram, user, why))?)
            }
        };
        self.server.log_in(conn, &user);
        ctx.fact(Fact::LoggedIn { user: user.into(), mechanism: exchange.mechanism.name().into() });
        Ok(answer.into())
    }

    fn challenge(&self, scram: Scram, token: &[u8]) -> Result<(Challenge, Credential), Refusal> {
        let first = ClientFirst::parse(token);
        let first = first.ok_or_else(|| scram_refusal(scram, "the client", "its first message is not SCRAM"))?;
        let credential = self.metadata.scram_credential(&first.user, scram).filter(|_| !first.has_token);
        let credential = credential.ok_or_else(|| scram_refusal(scram, &first.user, "there is no such credential"))?;
        if first.acts_as.as_ref().is_some_and(|other| *other != first.user) {
            return Err(Refusal { message: OTHER_USER.into(), reason: OTHER_USER.into() });
        }
        Ok((Challenge::new(scram, first, credential), credential.clone()))
    }

    /// The answer comes late, so that nobody tries passwords quickly.
    fn refuse_login(&mut self, conn: ConnId, answer: Option<Response>, reason: String, ctx: &mut Ctx<'_>) {
        self.server.hang_up_at(conn, ctx.after(self.logins.failure_delay), answer, reason);
    }
}

fn scram_refusal(scram: Scram, user: &str, why: &str) -> Refusal {
    let name = scram.name();
    Refusal {
        message: format!(
            "Authentication failed during authentication due to invalid credentials with SASL mechanism {name}"
        ),
        reason: format!("{user} cannot log in with {name}, because {why}"),
    }
}

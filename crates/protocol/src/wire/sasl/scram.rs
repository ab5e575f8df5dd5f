//! SCRAM (RFC 5802, KIP-84). The client proves that it knows its password, and the broker only stores keys derived from
//! it.
//!
//! ```text
//! client: n,,n=USER,r=NONCE           broker: r=LONGER_NONCE,s=SALT,i=ITERATIONS
//! client: c=biws,r=LONGER_NONCE,p=…   broker: v=…
//! ```

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use hmac::{Hmac, KeyInit, Mac};
use sha2::{Digest, Sha256, Sha512};

/// Kafka's minimum and default iteration count.
pub const MIN_ITERATIONS: i32 = 4_096;
/// Kafka's maximum iteration count.
pub const MAX_ITERATIONS: i32 = 16_384;

/// A SCRAM variant. The discriminants are the protocol's codes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scram {
    Sha256 = 1,
    Sha512 = 2,
}

/// What the cluster stores instead of a password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Credential {
    pub salt: Bytes,
    /// The number of times that the password was hashed.
    pub iterations: i32,
    /// Verifies the client's proof.
    pub stored_key: Bytes,
    /// Signs the broker's final message.
    pub server_key: Bytes,
}

impl Scram {
    pub const ALL: [Self; 2] = [Self::Sha512, Self::Sha256];

    /// Returns the variant with this code.
    pub fn of(code: i8) -> Option<Self> {
        Self::ALL.into_iter().find(|scram| *scram as i8 == code)
    }

    /// Returns the variant with this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|scram| scram.name() == name)
    }

    /// Returns the mechanism name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Sha256 => "SCRAM-SHA-256",
            Self::Sha512 => "SCRAM-SHA-512",
        }
    }

    fn hash(self, data: &[u8]) -> Vec<u8> {
        match self {
            Self::Sha256 => Sha256::digest(data).to_vec(),
            Self::Sha512 => Sha512::digest(data).to_vec(),
        }
    }

    fn hmac(self, key: &[u8], text: &str) -> Vec<u8> {
        fn compute<M: Mac + KeyInit>(key: &[u8], text: &str) -> Vec<u8> {
            let mac = M::new_from_slice(key).expect("HMAC takes keys of any length");
            mac.chain_update(text).finalize().into_bytes().to_vec()
        }
        match self {
            Self::Sha256 => compute::<Hmac<Sha256>>(key, text),
            Self::Sha512 => compute::<Hmac<Sha512>>(key, text),
        }
    }

    /// Computes the salted password. Iterations are capped at [`MAX_ITERATIONS`], because no cluster accepts more.
    pub fn salted(self, password: &str, salt: &[u8], iterations: i32) -> Vec<u8> {
        let (password, rounds) = (password.as_bytes(), iterations.clamp(1, MAX_ITERATIONS) as u32);
        match self {
            Self::Sha256 => pbkdf2::pbkdf2_hmac_array::<Sha256, 32>(password, salt, rounds).to_vec(),
            Self::Sha512 => pbkdf2::pbkdf2_hmac_array::<Sha512, 64>(password, salt, rounds).to_vec(),
        }
    }

    /// Derives the stored credential from a salted password.
    pub fn credential(self, salted: &[u8], salt: Bytes, iterations: i32) -> Credential {
        let stored_key = self.hash(&self.hmac(salted, "Client Key")).into();
        Credential { salt, iterations, stored_key, server_key: self.hmac(salted, "Server Key").into() }
    }
}

/// Derives a salt or nonce from `seed` alone.
///
/// Kafka generates these randomly. But a recorded client's proof is only valid for the salt and nonce that it was
/// given, and it must stay valid in a replay with a different history.
pub fn derived(seed: &[u8]) -> String {
    Sha256::digest(seed)[..26].iter().filter_map(|byte| char::from_digit(u32::from(byte % 36), 36)).collect()
}

/// A client's first message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientFirst {
    /// The user that is authenticating.
    pub user: String,
    /// The user to act as (the authorization ID), if specified.
    pub acts_as: Option<String>,
    /// Whether the client is using a delegation token.
    pub has_token: bool,
    nonce: String,
    /// The message without its header, which is the part that gets signed.
    bare: String,
}

impl ClientFirst {
    /// Creates the first message for a user.
    pub fn new(user: &str, nonce: String) -> Self {
        let bare = format!("n={},r={nonce}", user.replace('=', "=3D").replace(',', "=2C"));
        Self { user: user.into(), acts_as: None, has_token: false, nonce, bare }
    }

    /// Returns the message as the client sends it.
    pub fn text(&self) -> String {
        format!("n,,{}", self.bare)
    }

    /// Parses a client's first message.
    pub fn parse(message: &[u8]) -> Option<Self> {
        let text = std::str::from_utf8(message).ok().filter(|text| text.is_ascii() && !text.contains('\0'))?;
        let (acts_as, bare) = text.strip_prefix("n,")?.split_once(',')?;
        let acts_as = if acts_as.is_empty() { None } else { Some(unescape_user_name(acts_as.strip_prefix("a=")?)?) };
        let mut parts = bare.split(',');
        let user = unescape_user_name(parts.next()?.strip_prefix("n=")?)?;
        let nonce = parts.next()?.strip_prefix("r=").filter(|nonce| !nonce.is_empty())?;
        let is_valid = nonce.bytes().all(|c| c.is_ascii_graphic()) && parts.clone().all(|part| part.contains('='));
        let has_token = parts.any(|part| part == "tokenauth=true");
        is_valid.then(|| Self { user, acts_as, has_token, nonce: nonce.into(), bare: bare.into() })
    }
}

fn unescape_user_name(escaped: &str) -> Option<String> {
    let is_valid = escaped.split('=').skip(1).all(|rest| rest.starts_with("2C") || rest.starts_with("3D"));
    (is_valid && !escaped.is_empty()).then(|| escaped.replace("=2C", ",").replace("=3D", "="))
}

/// The state of a login after both sides' first messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Challenge {
    scram: Scram,
    pub first: ClientFirst,
    nonce: String,
    /// The salt from the user's credential.
    pub salt: Bytes,
    pub iterations: i32,
}

impl Challenge {
    /// Creates the broker's challenge for a client.
    pub fn new(scram: Scram, first: ClientFirst, credential: &Credential) -> Self {
        let nonce = format!("{}{}", first.nonce, derived(first.bare.as_bytes()));
        Self { scram, first, nonce, salt: credential.salt.clone(), iterations: credential.iterations }
    }

    /// Returns the broker's first message.
    pub fn text(&self) -> String {
        format!("r={},s={},i={}", self.nonce, STANDARD.encode(&self.salt), self.iterations)
    }

    /// Parses the broker's first message.
    pub fn parse(scram: Scram, first: ClientFirst, message: &[u8]) -> Option<Self> {
        let mut parts = std::str::from_utf8(message).ok()?.split(',');
        let mut next = |key: &str| parts.next()?.strip_prefix(key);
        let nonce = next("r=").filter(|nonce| nonce.starts_with(&first.nonce))?.into();
        let salt = STANDARD.decode(next("s=")?).ok()?.into();
        Some(Self { scram, first, nonce, salt, iterations: next("i=")?.parse().ok()? })
    }

    /// Builds the client's final message.
    pub fn prove(&self, salted: &[u8]) -> String {
        let key = self.scram.hmac(salted, "Client Key");
        let proof = xor(&key, &self.sign(&self.scram.hash(&key), "biws"));
        format!("c=biws,r={},p={}", self.nonce, STANDARD.encode(proof))
    }

    /// Verifies the client's final message, and returns the broker's final message.
    ///
    /// # Errors
    /// Returns a plain-language reason if verification fails.
    pub fn verify(&self, message: &[u8], credential: &Credential) -> Result<String, &'static str> {
        let read = || {
            let mut parts = std::str::from_utf8(message).ok()?.split(',');
            let (binding, nonce) = (parts.next()?.strip_prefix("c=")?, parts.next()?.strip_prefix("r=")?);
            Some((binding, nonce, STANDARD.decode(parts.next_back()?.strip_prefix("p=")?).ok()?))
        };
        let (binding, nonce, proof) = read().ok_or("its last message is not SCRAM")?;
        if nonce != self.nonce {
            return Err("it does not repeat the broker's nonce exactly, a mistake of librdkafka before 2.6.1");
        }
        let signature = self.sign(&credential.stored_key, binding);
        if proof.len() != signature.len() || self.scram.hash(&xor(&proof, &signature)) != credential.stored_key {
            return Err("the password is wrong");
        }
        Ok(format!("v={}", STANDARD.encode(self.sign(&credential.server_key, binding))))
    }

    /// Signs the whole exchange.
    fn sign(&self, key: &[u8], binding: &str) -> Vec<u8> {
        self.scram.hmac(key, &format!("{},{},c={binding},r={}", self.first.bare, self.text(), self.nonce))
    }
}

fn xor(a: &[u8], b: &[u8]) -> Vec<u8> {
    a.iter().zip(b).map(|(a, b)| a ^ b).collect()
}

//! Record compression with gzip, snappy, lz4, and zstd, in the framing that Kafka's clients use.
//!
//! Kafka compresses all of a batch's records together and leaves the header uncompressed. The low three bits of the
//! batch's attributes identify the codec. Headers and block sizes match Java's, so any client can read the output,
//! although the compressed bytes themselves can differ.
//!
//! Input from outside the simulation can claim any size. Never allocate more than [`MAX_DECOMPRESSED`], and treat
//! corrupt data as an error.

use super::records::BatchError;
use bytes::BufMut;
use ruzstd::decoding::{FrameDecoder, StreamingDecoder};
use std::fmt;
use std::io::{Read, Write};

/// The limit for a batch's decompressed records, and for the zstd window. It's 128 MiB, as in the decoder that Kafka's
/// clients use (`ZSTD_WINDOWLOG_LIMIT_DEFAULT`).
pub const MAX_DECOMPRESSED: usize = 128 << 20;

/// A compression codec (`compression.type`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
pub enum Compression {
    None,
    /// Deflate in the gzip format.
    Gzip,
    /// Snappy blocks in the xerial framing.
    Snappy,
    /// LZ4 blocks in an LZ4 frame.
    Lz4,
    Zstd,
}

/// Every codec, ordered by ID.
pub const CODECS: [Compression; 5] =
    [Compression::None, Compression::Gzip, Compression::Snappy, Compression::Lz4, Compression::Zstd];

impl Compression {
    /// Returns the codec in a batch's attributes, or `None` if Kafka doesn't define its ID.
    pub fn of_attributes(attributes: i16) -> Option<Self> {
        CODECS.get((attributes & 7) as usize).copied()
    }

    /// Returns the ID used in a batch's attributes.
    pub fn id(self) -> i16 {
        self as i16
    }

    /// Returns the name used in `compression.type`.
    pub fn name(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::Gzip => "gzip",
            Self::Snappy => "snappy",
            Self::Lz4 => "lz4",
            Self::Zstd => "zstd",
        }
    }

    /// Returns whether the codec has a level setting, such as `compression.gzip.level`.
    pub fn has_level(self) -> bool {
        matches!(self, Self::Gzip | Self::Lz4 | Self::Zstd)
    }

    /// Returns the default compression level (KIP-390). Snappy has no levels.
    pub fn default_level(self) -> i32 {
        match self {
            Self::None | Self::Snappy => 0,
            Self::Gzip => -1,
            Self::Lz4 => 9,
            Self::Zstd => 3,
        }
    }

    /// Compresses records. Only gzip uses `level`. The lz4 and zstd compressors have a single level, close to the
    /// weakest that their formats offer.
    pub fn compress(self, plain: &[u8], level: i32) -> Vec<u8> {
        match self {
            Self::None => plain.to_vec(),
            Self::Gzip => compress_gzip(plain, level),
            Self::Snappy => compress_snappy(plain),
            Self::Lz4 => compress_lz4(plain),
            Self::Zstd => ruzstd::encoding::compress_to_vec(plain, ruzstd::encoding::CompressionLevel::Fastest),
        }
    }

    /// Decompresses records.
    ///
    /// # Errors
    /// Fails if the data is corrupt or expands to more than [`MAX_DECOMPRESSED`].
    pub fn decompress(self, compressed: &[u8]) -> Result<Vec<u8>, BatchError> {
        let to_error = |reason: String| BatchError::Decompress(self, reason);
        match self {
            Self::None => Ok(compressed.to_vec()),
            Self::Gzip => read_all(flate2::read::MultiGzDecoder::new(compressed)).map_err(to_error),
            Self::Snappy => decompress_snappy(compressed).map_err(to_error),
            Self::Lz4 => decompress_lz4(compressed).map_err(to_error),
            Self::Zstd => decompress_zstd(compressed).map_err(to_error),
        }
    }
}

impl fmt::Display for Compression {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

const TOO_LARGE: &str = "the records come to more than 128 MiB";
const TRUNCATED: &str = "the compressed records are cut short";

fn read_all(reader: impl Read) -> Result<Vec<u8>, String> {
    let mut plain = Vec::new();
    reader.take(MAX_DECOMPRESSED as u64 + 1).read_to_end(&mut plain).map_err(|e| e.to_string())?;
    if plain.len() > MAX_DECOMPRESSED { Err(TOO_LARGE.into()) } else { Ok(plain) }
}

/// Matches `java.util.zip.GZIPOutputStream`: no file name, no timestamp, and an "unknown" OS.
fn compress_gzip(plain: &[u8], level: i32) -> Vec<u8> {
    const HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];
    let level = u32::try_from(level).map_or(flate2::Compression::default(), flate2::Compression::new);
    let mut encoder = flate2::write::DeflateEncoder::new(HEADER.to_vec(), level);
    let mut crc = flate2::Crc::new();
    crc.update(plain);
    encoder.write_all(plain).expect("writing to a `Vec` cannot fail");
    let mut out = encoder.finish().expect("writing to a `Vec` cannot fail");
    out.put_u32_le(crc.sum());
    out.put_u32_le(plain.len() as u32);
    out
}

/// The header that snappy-java's `SnappyOutputStream` writes: magic bytes, version, and minimum compatible version.
const XERIAL_HEADER: [u8; 16] = *b"\x82SNAPPY\0\0\0\0\x01\0\0\0\x01";
const XERIAL_MAGIC_LEN: usize = 8;
/// The uncompressed size of a snappy block.
const SNAPPY_BLOCK_SIZE: usize = 32 << 10;

fn compress_snappy(plain: &[u8]) -> Vec<u8> {
    let mut out = XERIAL_HEADER.to_vec();
    let mut encoder = snap::raw::Encoder::new();
    for block in plain.chunks(SNAPPY_BLOCK_SIZE) {
        let compressed = encoder.compress_vec(block).expect("a block is shorter than snappy's limit");
        out.put_u32(compressed.len() as u32);
        out.extend(compressed);
    }
    out
}

/// Reads the xerial framing. Like `SnappyInputStream`, treats input without the header as a single snappy block.
fn decompress_snappy(compressed: &[u8]) -> Result<Vec<u8>, String> {
    let mut plain = Vec::new();
    if !compressed.starts_with(&XERIAL_HEADER[..XERIAL_MAGIC_LEN]) {
        decompress_snappy_block(compressed, &mut plain)?;
        return Ok(plain);
    }
    let mut rest = compressed.get(XERIAL_HEADER.len()..).ok_or(TRUNCATED)?;
    while !rest.is_empty() {
        let (length, after) = rest.split_first_chunk::<4>().ok_or(TRUNCATED)?;
        let length = u32::from_be_bytes(*length) as usize;
        decompress_snappy_block(after.get(..length).ok_or(TRUNCATED)?, &mut plain)?;
        rest = &after[length..];
    }
    Ok(plain)
}

fn decompress_snappy_block(block: &[u8], plain: &mut Vec<u8>) -> Result<(), String> {
    let length = snap::raw::decompress_len(block).map_err(|e| e.to_string())?;
    let start = plain.len();
    if length > MAX_DECOMPRESSED - start {
        return Err(TOO_LARGE.into());
    }
    // Snappy expands 3 bytes to at most 64, so don't allocate for a larger claim.
    if length / 32 > block.len() {
        return Err(TRUNCATED.into());
    }
    plain.resize(start + length, 0);
    snap::raw::Decoder::new().decompress(block, &mut plain[start..]).map_err(|e| e.to_string())?;
    Ok(())
}

const LZ4_MAGIC: u32 = 0x184d_2204;
/// Version 1, independent blocks, no checksums, and no content size (`Lz4BlockOutputStream.FLG`).
const LZ4_FLAGS: u8 = 0x60;
/// The block descriptor: blocks of up to 64 KiB.
const LZ4_BLOCK_DESCRIPTOR: u8 = 0x40;
const LZ4_BLOCK_SIZE: usize = 64 << 10;
/// The bit in a block's length that marks the block as uncompressed.
const LZ4_UNCOMPRESSED_BIT: u32 = 1 << 31;

fn compress_lz4(plain: &[u8]) -> Vec<u8> {
    let mut out = Vec::new();
    out.put_u32_le(LZ4_MAGIC);
    out.extend([LZ4_FLAGS, LZ4_BLOCK_DESCRIPTOR, lz4_header_checksum(&[LZ4_FLAGS, LZ4_BLOCK_DESCRIPTOR])]);
    for block in plain.chunks(LZ4_BLOCK_SIZE) {
        let compressed = lz4_flex::block::compress(block);
        if compressed.len() < block.len() {
            out.put_u32_le(compressed.len() as u32);
            out.extend(compressed);
        } else {
            out.put_u32_le(block.len() as u32 | LZ4_UNCOMPRESSED_BIT);
            out.extend(block);
        }
    }
    out.put_u32_le(0);
    out
}

fn lz4_header_checksum(descriptor: &[u8]) -> u8 {
    (xxhash_rust::xxh32::xxh32(descriptor, 0) >> 8) as u8
}

/// The block settings from a frame's header.
struct Lz4Frame {
    max_block_size: usize,
    has_block_checksums: bool,
}

fn decompress_lz4(compressed: &[u8]) -> Result<Vec<u8>, String> {
    let (frame, mut rest) = read_lz4_header(compressed)?;
    let mut plain = Vec::new();
    loop {
        let (length, after) = rest.split_first_chunk::<4>().ok_or(TRUNCATED)?;
        let word = u32::from_le_bytes(*length);
        let length = (word & !LZ4_UNCOMPRESSED_BIT) as usize;
        // Like `Lz4BlockInputStream`, ignore the content checksum that may follow.
        if length == 0 {
            return Ok(plain);
        }
        if length > frame.max_block_size {
            return Err(format!("Block size {length} exceeded max: {}", frame.max_block_size));
        }
        let block = after.get(..length).ok_or(TRUNCATED)?;
        if word & LZ4_UNCOMPRESSED_BIT == 0 {
            decompress_lz4_block(block, frame.max_block_size, &mut plain)?;
        } else {
            plain.extend_from_slice(block);
        }
        if plain.len() > MAX_DECOMPRESSED {
            return Err(TOO_LARGE.into());
        }
        rest = &after[length..];
        if frame.has_block_checksums {
            let (checksum, after) = rest.split_first_chunk::<4>().ok_or(TRUNCATED)?;
            if u32::from_le_bytes(*checksum) != xxhash_rust::xxh32::xxh32(block, 0) {
                return Err("Block checksum mismatch".into());
            }
            rest = after;
        }
    }
}

fn decompress_lz4_block(block: &[u8], max_block_size: usize, plain: &mut Vec<u8>) -> Result<(), String> {
    let start = plain.len();
    // LZ4 expands one byte to at most 255.
    plain.resize(start + max_block_size.min(block.len() * 255), 0);
    let length = lz4_flex::block::decompress_into(block, &mut plain[start..]).map_err(|e| e.to_string())?;
    plain.truncate(start + length);
    Ok(())
}

/// Reads a frame's header, accepting only the features that Kafka supports (`Lz4BlockInputStream`).
fn read_lz4_header(compressed: &[u8]) -> Result<(Lz4Frame, &[u8]), String> {
    let (magic, rest) = compressed.split_first_chunk::<4>().ok_or(TRUNCATED)?;
    if u32::from_le_bytes(*magic) != LZ4_MAGIC {
        return Err("Stream unsupported (invalid magic bytes)".into());
    }
    let [flags, block_descriptor] = *rest.first_chunk::<2>().ok_or(TRUNCATED)?;
    if flags >> 6 != 1 || flags & 0x20 == 0 || flags & 0x02 != 0 || block_descriptor & 0x8f != 0 {
        return Err("an lz4 frame of a kind that Kafka does not read".into());
    }
    let max_block_size = match block_descriptor >> 4 {
        size @ 4..=7 => 1 << (2 * size + 8),
        size => return Err(format!("Block size value {size} must be between 4 and 7")),
    };
    let length = if flags & 0x08 == 0 { 2 } else { 10 };
    let descriptor = rest.get(..length).ok_or(TRUNCATED)?;
    let checksum = *rest.get(length).ok_or(TRUNCATED)?;
    if checksum != lz4_header_checksum(descriptor) {
        return Err("Stream frame descriptor corrupted".into());
    }
    Ok((Lz4Frame { max_block_size, has_block_checksums: flags & 0x10 != 0 }, &rest[length + 1..]))
}

fn decompress_zstd(compressed: &[u8]) -> Result<Vec<u8>, String> {
    let mut decoder = FrameDecoder::new();
    decoder.set_max_window_size(MAX_DECOMPRESSED as u64);
    read_all(StreamingDecoder::new_with_decoder(compressed, decoder).map_err(|e| e.to_string())?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;

    /// Returns varied inputs: empty, repetitive, and random data that spans several blocks.
    fn samples() -> Vec<Vec<u8>> {
        let mut rng = Rng::stream(1, "samples");
        let noise = |length: usize, rng: &mut Rng| (0..length).map(|_| rng.below(256) as u8).collect::<Vec<_>>();
        let mixed = [noise(40_000, &mut rng), vec![7; 90_000], noise(70_000, &mut rng)].concat();
        vec![Vec::new(), b"a".to_vec(), vec![b'.'; 500_000], noise(200_000, &mut rng), mixed]
    }

    #[test]
    fn every_codec_round_trips() {
        for codec in CODECS {
            assert_eq!(Compression::of_attributes(codec.id()), Some(codec));
            for plain in samples() {
                let compressed = codec.compress(&plain, codec.default_level());
                assert_eq!(codec.decompress(&compressed).as_deref(), Ok(&plain[..]), "{codec}, {} bytes", plain.len());
            }
        }
        assert_eq!(Compression::of_attributes(5), None);
        let text = b"the same, the same, the same, the same, the same, the same, the same".repeat(20);
        assert!(CODECS[1..].iter().all(|codec| codec.compress(&text, codec.default_level()).len() < text.len() / 2));
        assert!(compress_gzip(&text, 9).len() <= compress_gzip(&text, 1).len());
    }

    #[test]
    fn corrupt_data_never_panics() {
        let mut rng = Rng::stream(2, "damage");
        for codec in &CODECS[1..] {
            for plain in samples().into_iter().filter(|plain| plain.len() < 200_000) {
                let compressed = codec.compress(&plain, codec.default_level());
                for _ in 0..60 {
                    let mut damaged = compressed.clone();
                    for _ in 0..=rng.below(3) {
                        let at = rng.below(damaged.len() as u64) as usize;
                        match rng.below(3) {
                            0 => damaged.truncate(at.max(1)),
                            1 => damaged[at] = rng.below(256) as u8,
                            _ => damaged.insert(at, rng.below(256) as u8),
                        }
                    }
                    if let Ok(read) = codec.decompress(&damaged) {
                        assert!(read.len() <= MAX_DECOMPRESSED);
                    }
                }
                for _ in 0..20 {
                    let noise: Vec<u8> = (0..rng.below(300)).map(|_| rng.below(256) as u8).collect();
                    let _ = codec.decompress(&noise);
                    let _ = codec.decompress(&[&compressed[..compressed.len().min(20)], &noise].concat());
                }
            }
        }
    }

    #[test]
    fn rejects_a_decompression_bomb() {
        let bomb = vec![0; MAX_DECOMPRESSED + 1];
        for codec in [Compression::Gzip, Compression::Lz4] {
            let compressed = codec.compress(&bomb, 1);
            assert_eq!(codec.decompress(&compressed), Err(BatchError::Decompress(codec, TOO_LARGE.into())), "{codec}");
        }
        // A tiny block that claims to contain gigabytes.
        let claim = [&XERIAL_HEADER[..], &[0, 0, 0, 6, 0xff, 0xff, 0xff, 0xff, 0x0f, 0]].concat();
        assert!(Compression::Snappy.decompress(&claim).is_err());
        // A frame whose window is larger than Kafka's decoders accept.
        assert!(Compression::Zstd.decompress(&[0x28, 0xb5, 0x2f, 0xfd, 0, 0xf8, 1, 0, 0]).is_err());
    }

    #[test]
    fn framing_matches_java() {
        assert_eq!(Compression::Gzip.compress(b"a", -1)[..10], [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff]);
        assert_eq!(
            Compression::Lz4.compress(b"a", 9),
            [4, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82, 1, 0, 0, 0x80, b'a', 0, 0, 0, 0]
        );
        let snappy = Compression::Snappy.compress(b"a", 0);
        assert_eq!(snappy, b"\x82SNAPPY\0\0\0\0\x01\0\0\0\x01\0\0\0\x03\x01\0a");
    }
}

//! Implements `kafka-dump-log.sh` (`DumpLogSegments`), which prints the contents of log files.
//!
//! This tool has no client. It runs on a broker's host and reads the disk, so the simulation passes it the files named
//! in its arguments.

pub(super) mod offsets;

use super::console::uncaught_exception;
use super::options::{HELP, OptionParseError, Options, Spec, VERSION, optional, switch, valued};
use super::out::Out;
use super::topics::parse_failure;
use super::{Rejection, UnsimulatedFeature};
use crate::base::uuid_text;
use crate::client::TimestampType;
use crate::client::admin::Throwable;
use crate::wire::control::{self, Control};
use crate::wire::messages::leader_change_message::Voter;
use crate::wire::messages::voters_record::{self, VotersRecord};
use crate::wire::records::{self, BatchHeader, Record};
use bytes::{Buf, Bytes};

const OPTIONS: &[Spec] = &[
    switch("cluster-metadata-decoder", "Decode the records as cluster metadata.").unsimulated(),
    switch("deep-iteration", "Show each record. Implied by --print-data-log."),
    valued(
        "files",
        "<String: file1, file2, ...>",
        "Files to dump, such as /tmp/kafka-logs/orders-0/00000000000000000000.log.",
    ),
    HELP,
    switch("index-sanity-check", "Check an index without printing it.").unsimulated(),
    optional("key-decoder-class", "Decoder class for keys.").unsimulated(),
    valued("max-bytes", "<Integer: size>", "Read at most this many bytes from each file."),
    valued("max-message-size", "<Integer: size>", "Size of the largest record. Has no effect in the simulator."),
    switch("offsets-decoder", "Decode and show the records as __consumer_offsets data."),
    switch("print-data-log", "Show the contents of each record."),
    switch("remote-log-metadata-decoder", "Decode the records as remote storage metadata.").unsimulated(),
    switch("share-group-state-decoder", "Decode and show the records as __share_group_state data."),
    switch("skip-record-metadata", "Show only each record's key and value."),
    switch("transaction-log-decoder", "Decode the records as transaction state.").unsimulated(),
    optional("value-decoder-class", "Decoder class for values.").unsimulated(),
    switch("verify-index-only", "Verify an index without printing it.").unsimulated(),
    VERSION,
];

/// The file extension of aborted transaction indexes.
const TXN_INDEX_SUFFIX: &str = ".txnindex";

const ABOUT: &str = "This tool helps to parse a log file and dump its contents to the console, useful for debugging a \
                     seemingly corrupt log segment.";

/// A parsed command.
#[derive(Clone, Debug)]
pub(super) struct DumpLog {
    options: Options,
    pub(super) files: Vec<String>,
}

pub(super) fn parse(args: &[String]) -> Result<DumpLog, Rejection> {
    let options = Options::parse(OPTIONS, args).map_err(|error| match error {
        OptionParseError::Rejected(thrown) => uncaught_exception(&thrown).into(),
        unsimulated => parse_failure(unsimulated),
    })?;
    options.help_or_version(ABOUT).map_or(Ok(()), Err)?;
    options.check_required(&["files"])?;
    let named = options.values_of("files").flat_map(|files| files.split(',')).map(str::trim);
    let files: Vec<String> = named.filter(|file| !file.is_empty()).map(str::to_owned).collect();
    let is_supported = |file: &str| file.ends_with(".log") || file.ends_with(TXN_INDEX_SUFFIX);
    if let Some(file) = files.iter().find(|file| !is_supported(file)) {
        let argument = args.iter().position(|arg| arg.contains(file.as_str()));
        let extension = file.rsplit_once('.').map_or("", |(_, extension)| extension);
        return Err(Rejection::Unsimulated(UnsimulatedFeature {
            argument,
            what: format!("a dump of `.{extension}` files"),
        }));
    }
    Ok(DumpLog { options, files })
}

impl DumpLog {
    /// Dumps the requested files and returns the exit status. `files` has the batches of the ones that exist.
    pub(super) fn run(&self, files: &[(String, Vec<Bytes>)], out: &mut Out) -> i32 {
        for path in &self.files {
            out.line(format_args!("Dumping {path}"));
            let batches = files.iter().find(|(file, _)| file == path).map(|(_, batches)| batches.as_slice());
            if path.ends_with(TXN_INDEX_SUFFIX) {
                for entry in batches.into_iter().flatten() {
                    out.line(format_aborted_txn(entry.clone()));
                }
                continue;
            }
            if let Err(thrown) = self.dump(path, batches, out) {
                out.error(format_args!("Exception in thread \"main\" {}", thrown.stack_trace()));
                return 1;
            }
        }
        0
    }

    fn dump(&self, path: &str, batches: Option<&[Bytes]>, out: &mut Out) -> Result<(), Throwable> {
        let name = path.rsplit('/').next().unwrap_or(path).trim_end_matches(".log");
        let start = crate::tools::java::parse_long(name)?;
        let batches = batches.ok_or_else(|| Throwable::new("java.nio.file.NoSuchFileException", path))?;
        out.line(format_args!("Log starting offset: {start}"));
        let max_bytes =
            self.options.int("max-bytes")?.map_or(usize::MAX, |max_bytes| usize::try_from(max_bytes).unwrap_or(0));
        let mut position = 0;
        for batch in batches {
            let Some(header) = records::header(batch).ok().filter(|_| position + batch.len() <= max_bytes) else {
                break;
            };
            let is_valid = records::check_crc(batch).is_ok();
            out.line(batch_line(&header, position, is_valid));
            if ["print-data-log", "deep-iteration", "offsets-decoder", "share-group-state-decoder"]
                .iter()
                .any(|flag| self.options.has(flag))
            {
                self.dump_records(&header, batch, out);
            }
            position += batch.len();
        }
        Ok(())
    }

    fn dump_records(&self, header: &BatchHeader, batch: &Bytes, out: &mut Out) {
        let text = |part: &Option<Bytes>| part.as_ref().map(|part| String::from_utf8_lossy(part).into_owned());
        let is_share_state = self.options.has("share-group-state-decoder");
        let decodes = is_share_state || self.options.has("offsets-decoder");
        let size = |part: &Option<Bytes>| part.as_ref().map_or(-1, |part| part.len() as i64);
        for (offset, record) in &records::decode(batch).unwrap_or_default() {
            let delta = (offset - header.base_offset) as i32;
            let sequence = if header.base_sequence < 0 { -1 } else { header.base_sequence.wrapping_add(delta) };
            // Kafka prints `|` before the first field, unless that field is the payload.
            let (mut line, mut separator) = (String::new(), "| ");
            if !self.options.has("skip-record-metadata") {
                let names: Vec<&str> = record.headers.iter().map(|(name, _)| name.as_str()).collect();
                line += &format!(
                    "{separator}offset: {offset} {}: {} keySize: {} valueSize: {} sequence: {sequence} headerKeys: [{}]",
                    TimestampType::of(header).name(),
                    record.timestamp_ms,
                    size(&record.key),
                    size(&record.value),
                    names.join(",")
                );
                separator = " ";
                if header.is_control() {
                    line += &format_control_record(record);
                }
            }
            if (decodes || self.options.has("print-data-log")) && !header.is_control() {
                let (key, value) = match decodes {
                    true => offsets::format_record(*offset, record, is_share_state),
                    false => (text(&record.key), text(&record.value)),
                };
                line += &key.map_or_else(String::new, |key| format!("{separator}key: {key}"));
                line += &value.map_or_else(String::new, |value| format!(" payload: {value}"));
            }
            out.line(line);
        }
    }
}

fn format_aborted_txn(mut entry: Bytes) -> String {
    let (version, producer_id) = (entry.get_i16(), entry.get_i64());
    let (first, last, stable) = (entry.get_i64(), entry.get_i64(), entry.get_i64());
    format!(
        "version: {version} producerId: {producer_id} firstOffset: {first} lastOffset: {last} lastStableOffset: {stable}"
    )
}

/// Formats a control record. If it can't be parsed, Kafka's tool fails, but we print nothing.
fn format_control_record(record: &Record) -> String {
    let voters = |voters: &[Voter]| {
        let voters: Vec<String> = voters.iter().map(|voter| format!("{{\"voterId\":{}}}", voter.voter_id)).collect();
        voters.join(",")
    };
    match control::read(record) {
        Ok(Control::EndTransaction { is_commit, coordinator_epoch }) => {
            let end = if is_commit { "COMMIT" } else { "ABORT" };
            format!(" endTxnMarker: {end} coordinatorEpoch: {coordinator_epoch}")
        }
        Ok(Control::LeaderChange(change)) => format!(
            " LeaderChange: {{\"version\":{},\"leaderId\":{},\"voters\":[{}],\"grantingVoters\":[{}]}}",
            change.version,
            change.leader_id.0,
            voters(&change.voters),
            voters(&change.granting_voters)
        ),
        Ok(Control::SnapshotHeader(header)) => format!(
            " SnapshotHeader {{\"version\":{},\"lastContainedLogTimestamp\":{}}}",
            header.version, header.last_contained_log_timestamp
        ),
        Ok(Control::SnapshotFooter(footer)) => format!(" SnapshotFooter {{\"version\":{}}}", footer.version),
        Ok(Control::KRaftVersion(level)) => format!(" KRaftVersion {{\"version\":0,\"kRaftVersion\":{level}}}"),
        Ok(Control::Voters(record)) => format!(" KRaftVoters {}", voters_json(&record)),
        Ok(Control::Other(kind)) => format!(" controlType: UNKNOWN({kind})"),
        Err(_) => String::new(),
    }
}

/// Formats a voters record like Kafka's JSON converter.
fn voters_json(record: &VotersRecord) -> String {
    let voter = |voter: &voters_record::Voter| {
        let endpoint = |endpoint: &voters_record::Endpoint| {
            format!("{{\"name\":\"{}\",\"host\":\"{}\",\"port\":{}}}", &*endpoint.name, &*endpoint.host, endpoint.port)
        };
        let endpoints: Vec<String> = voter.endpoints.iter().map(endpoint).collect();
        let versions = &voter.k_raft_version_feature;
        format!(
            "{{\"voterId\":{},\"voterDirectoryId\":\"{}\",\"endpoints\":[{}],\"kRaftVersionFeature\":\
             {{\"minSupportedVersion\":{},\"maxSupportedVersion\":{}}}}}",
            voter.voter_id.0,
            uuid_text(voter.voter_directory_id),
            endpoints.join(","),
            versions.min_supported_version,
            versions.max_supported_version
        )
    };
    let voters: Vec<String> = record.voters.iter().map(voter).collect();
    format!("{{\"version\":{},\"voters\":[{}]}}", record.version, voters.join(","))
}

fn batch_line(header: &BatchHeader, position: usize, is_valid: bool) -> String {
    let BatchHeader { base_offset, record_count, base_sequence, producer_id, producer_epoch, .. } = header;
    let horizon = header.delete_horizon_ms().map_or("OptionalLong.empty".into(), |ms| format!("OptionalLong[{ms}]"));
    let last_sequence = if *base_sequence < 0 { -1 } else { base_sequence.wrapping_add(header.last_offset_delta) };
    format!(
        "baseOffset: {base_offset} lastOffset: {} count: {record_count} baseSequence: {base_sequence} lastSequence: \
         {last_sequence} producerId: {producer_id} producerEpoch: {producer_epoch} partitionLeaderEpoch: {} \
         isTransactional: {} isControl: {} deleteHorizonMs: {horizon} position: {position} {}: {} size: {} \
         magic: 2 compresscodec: {} crc: {} isvalid: {is_valid}",
        header.last_offset(),
        header.leader_epoch,
        header.is_transactional(),
        header.is_control(),
        TimestampType::of(header).name(),
        header.max_timestamp_ms,
        header.size,
        header.compression().map_or("unknown", |codec| codec.name()),
        header.crc
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Batches written by Kafka 4.1.1: a record, a committed transaction, an aborted transaction, a Raft leader's first
    /// batch, and a snapshot's first and last batches.
    const BATCHES: [&str; 6] = [
        "00000000000000000000003a0000000502716a618900000000000000000000000003e800000000000003e8ffffffffffffff\
         ffffffffffffff0000000110000000026b027600",
        "0000000000000001000000420000000502f4b9201f00300000000000000000000007d000000000000007d000000000000000\
         4d0003ffffffff000000012000000008000000010c00000000000900",
        "0000000000000002000000420000000502a7b45d6000300000000000000000000007d100000000000007d100000000000000\
         4d0004ffffffff000000012000000008000000000c00000000000a00",
        "0000000000000003000000540000000602ef67d37b0020000000000000000000000bb80000000000000bb8ffffffffffffff\
         ffffffffffffff000000014400000008000000023000000000006503000000650000000066000200000065000000",
        "0000000000000004000000470000000602461c58910020000000000000000000000fa00000000000000fa0ffffffffffffff\
         ffffffffffffff000000012a0000000800000003160000000000000000002c0000",
        "00000000000000050000003f00000006021081b7690020000000000000000000000fa10000000000000fa1ffffffffffffff\
         ffffffffffffff000000011a00000008000000040600000000",
    ];

    fn dump(flags: &str) -> Vec<String> {
        let file = "00000000000000000000.log";
        let args = format!("--files {file} {flags}");
        let args: Vec<String> = args.split_whitespace().map(str::to_owned).collect();
        let byte = |hex: &str, at: usize| u8::from_str_radix(&hex[at..at + 2], 16).expect("hex digits");
        let bytes = |hex: &&str| (0..hex.len()).step_by(2).map(|at| byte(hex, at)).collect::<Vec<u8>>().into();
        let files = [(file.to_owned(), BATCHES.iter().map(bytes).collect())];
        let mut out = Out::default();
        assert_eq!(parse(&args).expect("flags of the tool's").run(&files, &mut out), 0);
        out.stdout.lines().skip(2).filter(|line| !line.starts_with("base")).map(str::to_owned).collect()
    }

    /// The expected lines were recorded from Kafka's tool.
    #[test]
    fn prints_control_records_like_kafka() {
        let lines = dump("--print-data-log");
        let ends: Vec<&str> =
            lines.iter().filter_map(|line| line.split_once(" headerKeys: []")).map(|it| it.1).collect();
        let expected = [
            " key: k payload: v",
            " endTxnMarker: COMMIT coordinatorEpoch: 9",
            " endTxnMarker: ABORT coordinatorEpoch: 10",
            r#" LeaderChange: {"version":0,"leaderId":101,"voters":[{"voterId":101},{"voterId":102}],"grantingVoters":[{"voterId":101}]}"#,
            r#" SnapshotHeader {"version":0,"lastContainedLogTimestamp":44}"#,
            r#" SnapshotFooter {"version":0}"#,
        ];
        assert_eq!(ends, expected);
        let entry =
            [0, 0, 0, 0, 0, 0, 0, 0, 0, 7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2];
        let expected = "version: 0 producerId: 7 firstOffset: 0 lastOffset: 1 lastStableOffset: 2";
        assert_eq!(format_aborted_txn(Bytes::copy_from_slice(&entry)), expected);
        assert_eq!(dump("--print-data-log --skip-record-metadata")[..2], ["| key: k payload: v", ""]);
    }
}

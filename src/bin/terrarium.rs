//! The `terrarium` binary. See [`kafka_terrarium::cli`].

use kafka_terrarium::cli::{self, Status};
use std::io::Write as _;
use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    std::panic::set_hook(Box::new(report_panic));
    // Don't lock these, because the gateway's threads print too.
    let (mut out, mut err) = (std::io::stdout(), std::io::stderr());
    #[expect(clippy::disallowed_methods, reason = "the entry point reads the command line")]
    let arguments = std::env::args_os().skip(1);
    // This is `cli::OWN_STREAMS`, which turns on colors and wrapping in a terminal.
    let arguments = std::iter::once("\0own streams".into()).chain(arguments);
    ExitCode::from(cli::main(arguments, &mut out, &mut err) as u8)
}

/// Reports a panic as an internal error: prints one line asking for a bug report, and exits with a dedicated status.
#[expect(clippy::disallowed_methods, reason = "the process has to exit after a panic")]
fn report_panic(panic: &std::panic::PanicHookInfo<'_>) {
    let location = panic.location().map(|location| format!(" at {location}")).unwrap_or_default();
    let message = panic.payload_as_str().unwrap_or("an internal check failed").replace('\n', " ");
    let text = format!(
        "terrarium: internal error{location}: {message}; please report this bug, and include the script, the seed, \
         and the output of `terrarium --version`"
    );
    let _ = writeln!(std::io::stderr(), "{text}");
    std::process::exit(i32::from(Status::OurFault as u8));
}

//! Runs the tools that use the admin client.
//!
//! An `AdminTool` is rerun from the start whenever a response arrives (see [`crate::client::admin`]).

use super::AdminTool;
use super::out::{NETWORK_LOGGER, Out};
use crate::base::{Endpoint, SimTime};
use crate::client::admin::{AdminClient, AdminConfig, Stop, Throwable, refusal_warning};
use crate::machine::{Ctx, Input};
use std::sync::Arc;

/// A running tool and its admin client.
#[derive(Clone, Debug)]
pub(super) struct AdminToolProcess {
    program: Arc<dyn AdminTool>,
    client: AdminClient,
    /// An exception thrown while creating the admin client.
    startup_error: Option<Throwable>,
    /// Whether the command named its servers. Otherwise, any broker will do, and one that's down isn't news.
    has_servers: bool,
}

impl AdminToolProcess {
    /// Creates a tool that bootstraps from `servers`, or from any broker if none were given.
    pub(super) fn new(program: Arc<dyn AdminTool>, servers: Option<&str>, brokers: &[Endpoint]) -> Self {
        let mut config = AdminConfig::new("adminclient-1", brokers.to_vec());
        let mut thrown = program.configure(&mut config).and_then(|()| config.validate()).err();
        if let (None, Some(servers)) = (&thrown, servers) {
            match super::bootstrap_servers::resolve_for_admin(servers, brokers) {
                Ok(bootstrap) => config.common.bootstrap = bootstrap,
                Err(cause) => thrown = Some(program.client_creation_error(cause)),
            }
        }
        Self { program, client: AdminClient::new(config), startup_error: thrown, has_servers: servers.is_some() }
    }

    /// Handles an input. Returns the exit status once the program has finished.
    pub(super) fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        if let Some(warning) = refusal_warning(&self.client, &input).filter(|_| self.has_servers) {
            let text = format_args!("[AdminClient clientId=adminclient-1] {warning}");
            out.log(ctx.wall_clock_ms(), "WARN", text, NETWORK_LOGGER);
        }

        self.client.handle(input, ctx);
        while self.client.has_completed_step() {
            if let Some(exit) = self.run_pass(ctx, out) {
                self.client.close(ctx);
                return Some(exit);
            }
        }
        None
    }

    /// Runs the program until it finishes or has to wait for a response. If it has to wait, its output is discarded,
    /// because the next pass prints it again.
    fn run_pass(&mut self, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        let (mut printed, now_ms) = (Out::default(), ctx.wall_clock_ms());
        let result = match self.startup_error.take() {
            Some(thrown) => Err(Stop::Failed(thrown)),
            None => self.client.run_program(ctx, |admin| self.program.run(admin, &mut printed)),
        };
        let exit = match result {
            Err(Stop::Pending) => return None,
            Ok(exit) | Err(Stop::Exit(exit)) => exit,
            Err(Stop::Failed(thrown)) => self.program.report_failure(&thrown, now_ms, &mut printed),
        };
        out.print(printed.stdout);
        out.error(printed.stderr);
        Some(exit)
    }

    pub(super) fn close(&mut self, ctx: &mut Ctx<'_>) {
        self.client.close(ctx);
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        self.client.next_deadline()
    }
}

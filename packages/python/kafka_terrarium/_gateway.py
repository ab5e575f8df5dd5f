"""Runs `terrarium gateway` as a child process, and talks to its control port."""

import asyncio
import functools
import importlib.metadata
import json
import os
import re
import socket
import subprocess
import tempfile
import weakref
from contextlib import suppress
from pathlib import Path
from typing import Any

from ._check import TerrariumError, is_explained

__tracebackhide__ = is_explained

# How long a gateway gets to exit before it's killed, in seconds.
_EXIT_TIMEOUT = 10

_processes: weakref.WeakSet[subprocess.Popen[bytes]] = weakref.WeakSet()


def _close_inherited_pipes() -> None:
    """A gateway exits when its stdin closes, so a forked child must not keep that open."""
    for process in _processes:
        if process.stdin:
            process.stdin.close()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_close_inherited_pipes)


@functools.cache
def program() -> Path:
    """Returns the `terrarium` binary that was installed with this package, which may not be on the PATH."""
    name = "terrarium.exe" if os.name == "nt" else "terrarium"
    # `pip install --target` puts it next to the package, and records the wrong path.
    paths = [Path(__file__).parent.parent / "bin" / name]
    with suppress(importlib.metadata.PackageNotFoundError):
        files = importlib.metadata.files("kafka-terrarium") or []
        paths = [Path(str(file.locate())) for file in files if file.name == name] + paths
    for path in paths:
        if path.is_file():
            return Path(os.path.normpath(path))
    raise TerrariumError(f"cannot find the `{name}` binary: reinstall the kafka-terrarium wheel")


def explain_failure(recording: Path, message: str) -> str:
    """Makes a recording open at a test's failure, with its message. Returns a few lines about what happened in it."""
    command = [str(program()), "explain-failure", str(recording)]
    result = subprocess.run(command, input=message.encode(errors="replace"), capture_output=True, check=False)
    return (result.stdout or result.stderr).decode(errors="replace")


def _shut_down(process: subprocess.Popen[bytes]) -> bytes:
    """Closes a gateway's stdin, waits for it to exit, and returns the rest of its stdout."""
    if process.stdin is None or process.stdin.closed:
        return b""
    try:
        return process.communicate(timeout=_EXIT_TIMEOUT)[0]
    except subprocess.TimeoutExpired:
        process.kill()
        return process.communicate()[0]


class Gateway:
    """A gateway that exits when this process does, even if this process is killed."""

    def __init__(self, lines: list[tuple[str, str]], seed: int, record: bool) -> None:
        self._log = tempfile.TemporaryFile()  # noqa: SIM115 (it lives as long as this object)
        weakref.finalize(self, self._log.close)
        with tempfile.TemporaryDirectory(prefix="kafka-terrarium-") as folder:
            script = Path(folder, "script.terra")
            script.write_bytes("".join(f"{line}\n" for _, line in lines).encode())
            command = [str(program()), "gateway", str(script), "--listen", "127.0.0.1:0", "--seed", str(seed)]
            # The recording is fetched from the control port when it's needed, so the file is never used.
            command += ["--until-eof", "--quiet", *(["--record", os.devnull] if record else [])]
            pipe = subprocess.PIPE
            self._process = subprocess.Popen(
                command,
                bufsize=0,
                stdin=pipe,
                stdout=pipe,
                stderr=self._log,
                # In its own process group, it doesn't get the Ctrl+C that's meant for a prompt or a debugger.
                start_new_session=True,
                creationflags=getattr(subprocess, "CREATE_NEW_PROCESS_GROUP", 0),
            )
            self._owner = os.getpid()
            _processes.add(self._process)
            try:
                first = self._process.stdout.readline() if self._process.stdout else b""
            except BaseException:
                self._process.kill()
                _shut_down(self._process)
                raise
        # With `--quiet`, the gateway only logs errors and failed expectations.
        if not first or self._logged():
            _shut_down(self._process)
            prefix = re.escape(str(script)) + r":([0-9]+):[0-9]+: (?:the tool failed unexpectedly \(.*?\): )?"
            problem = re.match(f"{prefix}(.*?)(?=\n{prefix}|$)", self._logged(), re.DOTALL)
            if problem is None:
                raise TerrariumError(f"cannot start the cluster: {self._describe_exit()}")
            origin = lines[min(int(problem[1]), len(lines)) - 1][0]
            raise TerrariumError(f"invalid {origin}: {problem[2]}")
        self.ready: dict[str, Any] = json.loads(first)["ready"]
        self._stopped: dict[str, Any] | None = None

    @property
    def is_inherited(self) -> bool:
        """Whether this process is a fork of the one that started the gateway."""
        return os.getpid() != self._owner

    @property
    def is_running(self) -> bool:
        # A forked child can't poll its parent's process, so it finds out by connecting.
        return self.is_inherited or self._process.poll() is None

    def send(self, text: str) -> list[dict[str, Any]]:
        """Sends commands on a new connection, so that threads don't delay each other. Returns every response."""
        host, port = self._control_address()
        try:
            with socket.create_connection((host, port), timeout=None) as connection:
                connection.sendall(f"{text}\n".encode())
                connection.shutdown(socket.SHUT_WR)
                with connection.makefile("rb") as responses:
                    return [json.loads(line) for line in responses]
        except BaseException as error:
            # A signal handler may raise TimeoutError, which is an OSError without an error number.
            if isinstance(error, OSError) and error.errno is not None:
                raise TerrariumError(f"cannot reach the cluster: {error}\n{self._logged()}".rstrip()) from None
            # A test's timeout or Ctrl+C ended the wait, and the gateway may be in the middle of a long skip.
            with suppress(OSError), socket.create_connection((host, port), timeout=1) as connection:
                connection.sendall(b'{"cancel":{}}\n')
                connection.recv(1024)
            raise

    async def send_async(self, text: str) -> list[dict[str, Any]]:
        """Like `send`, but the event loop keeps running. It's only for commands that are safe to abandon."""
        try:
            reader, writer = await asyncio.open_connection(*self._control_address())
            try:
                writer.write(f"{text}\n".encode())
                writer.write_eof()
                return [json.loads(line) for line in (await reader.read()).splitlines()]
            finally:
                writer.close()
        except OSError as error:
            raise TerrariumError(f"cannot reach the cluster: {error}\n{self._logged()}".rstrip()) from None

    def _control_address(self) -> tuple[str, int]:
        if not self.is_running:
            reason = "it has stopped" if self._process.returncode in (0, 1) else self._describe_exit()
            raise TerrariumError(f"cannot use the cluster: {reason}")
        host, port = self.ready["control"].rsplit(":", 1)
        return host, int(port)

    def stop(self) -> dict[str, Any]:
        """Stops the gateway, and returns the object in its `stopped` line."""
        if self.is_inherited:
            raise TerrariumError("cannot stop the cluster in a forked process: stop it in the process that started it")
        if self._stopped is None:
            last = _shut_down(self._process).splitlines()[-1:]
            if self._process.returncode not in (0, 1) or not last:
                raise TerrariumError(f"the cluster failed: {self._describe_exit()}")
            self._stopped = {**json.loads(last[0])["stopped"], "ok": self._process.returncode == 0}
        return self._stopped

    def _logged(self) -> str:
        self._log.seek(0)
        return self._log.read().decode(errors="replace").strip()

    def _describe_exit(self) -> str:
        return f"the gateway exited with status {self._process.returncode}\n{self._logged()}".rstrip()

//! Connection over the standard input and output of a proxy command, such as `ssh -W %h:%p bastion`.
//!
//! The command runs in a process group of its own. Ctrl-C therefore does not cut the connection while a consumer still
//! has to commit its offsets, and the command cannot use the terminal. Its standard error is kept for the error message.

use std::io;
use std::net::Ipv6Addr;
use std::pin::Pin;
use std::process::Stdio;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use kr_os::process::{GuardedGroup, shell};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, ReadBuf};
use tokio::process::{Child, ChildStderr, ChildStdin, ChildStdout};
use tokio::sync::oneshot;
use tokio::time::timeout;

use super::NotConnected;
use crate::options::Address;

/// Number of bytes at the end of standard error that are kept.
const STDERR_BYTES: usize = 600;

/// Time to wait for the end of standard error, which a background process of the command may keep open.
const STDERR_WAIT: Duration = Duration::from_millis(200);

/// Running proxy command. Dropping it ends the command with all its children.
pub(super) struct CommandStream {
    /// `None` after the stream was shut down, or the command has closed its input.
    input: Option<ChildStdin>,
    output: ChildStdout,
    /// Description of the failure of the command. `None` as soon as it has passed on data.
    failure: Option<oneshot::Receiver<String>>,
    /// The command has two seconds to pass on the last bytes after this is dropped.
    _group: GuardedGroup,
}

/// Starts the command for a connection to `target`.
pub(super) fn start(template: &str, target: &Address) -> io::Result<CommandStream> {
    let line = command_line(template, target)?;
    spawn(&line).map_err(|error| io::Error::other(format!("cannot start the proxy command: {error}")))
}

fn spawn(line: &str) -> io::Result<CommandStream> {
    let mut command = shell(line);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let group = GuardedGroup::start()?;
    let mut child = group.spawn(command)?;

    let input = child.stdin.take();
    let output = child.stdout.take().expect("it is piped");
    let (report, failure) = oneshot::channel();
    tokio::spawn(supervise(child, report));
    Ok(CommandStream { input, output, failure: Some(failure), _group: group })
}

/// Replaces `%h`, `%p` and `%%`.
///
/// The cluster chooses the host. Quoting would not make it safe, because the template may have quotes of its own or pass
/// it on to a remote shell. So only hosts are accepted that mean nothing to a shell and are not an option.
fn command_line(template: &str, target: &Address) -> io::Result<String> {
    let host = &target.host;
    let is_name = host.starts_with(|c: char| c.is_ascii_alphanumeric())
        && host.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_'));
    if !is_name && host.parse::<Ipv6Addr>().is_err() {
        let reason = "this is not a valid host name, so it is not passed to the proxy command";
        return Err(io::Error::new(io::ErrorKind::InvalidInput, reason));
    }
    let fill = |part: &str| part.replace("%p", &target.port.to_string()).replace("%h", host);
    Ok(template.split("%%").map(fill).collect::<Vec<_>>().join("%"))
}

/// Waits for the end of the command, and reports it if it is a failure.
async fn supervise(mut child: Child, report: oneshot::Sender<String>) {
    let mut stderr = child.stderr.take().expect("it is piped");
    let mut tail = Vec::new();
    let ended = tokio::select! {
        ended = child.wait() => ended,
        () = keep_tail(&mut stderr, &mut tail) => child.wait().await,
    };
    let Some(status) = ended.ok().filter(|status| !status.success()) else { return };
    let _ = timeout(STDERR_WAIT, keep_tail(&mut stderr, &mut tail)).await;
    let tail = String::from_utf8_lossy(&tail);
    let lines: Vec<&str> = tail.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    let reason = if lines.is_empty() { status.to_string() } else { lines.join("; ") };
    // Sending fails if the connection was dropped.
    let _ = report.send(format!("the proxy command failed: {reason}"));
}

async fn keep_tail(stderr: &mut ChildStderr, tail: &mut Vec<u8>) {
    let mut chunk = [0; STDERR_BYTES];
    while let Ok(count @ 1..) = stderr.read(&mut chunk).await {
        tracing::debug!(stderr = ?String::from_utf8_lossy(&chunk[..count]), "proxy command");
        tail.extend(&chunk[..count]);
        tail.drain(..tail.len().saturating_sub(STDERR_BYTES));
    }
}

impl AsyncRead for CommandStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let this = &mut *self;
        let room = buffer.remaining();
        ready!(Pin::new(&mut this.output).poll_read(context, buffer))?;
        if buffer.remaining() < room {
            this.failure = None;
        }
        if room == 0 {
            return Poll::Ready(Ok(()));
        }
        let Some(failure) = this.failure.as_mut() else { return Poll::Ready(Ok(())) };

        // The output has ended without any data. The command may wait for the end of its input before it exits.
        this.input = None;
        let reason = ready!(Pin::new(failure).poll(context));
        this.failure = None;
        Poll::Ready(reason.map_or(Ok(()), |reason| Err(io::Error::other(NotConnected(reason)))))
    }
}

impl AsyncWrite for CommandStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let written = match &mut self.input {
            Some(input) => ready!(Pin::new(input).poll_write(context, bytes)),
            None => Err(io::ErrorKind::BrokenPipe.into()),
        };
        // If the command has failed at its start, the next read reports why.
        Poll::Ready(if written.is_err() && self.failure.is_some() { Ok(bytes.len()) } else { written })
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.input = None;
        Poll::Ready(Ok(()))
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncWriteExt;

    use super::*;

    fn address(host: &str) -> Address {
        Address { host: host.to_owned(), port: 9092 }
    }

    #[test]
    fn host_and_port_are_filled_in() {
        let line = |host| command_line("ssh -W '[%h]:%p' %%h %r", &address(host)).unwrap();
        assert_eq!(line("kafka_1.a-b"), "ssh -W '[kafka_1.a-b]:9092' %h %r");
        assert_eq!(line("::1"), "ssh -W '[::1]:9092' %h %r");
    }

    #[test]
    fn host_that_could_be_shell_code_or_an_option_is_rejected() {
        for host in
            ["", "-v", "a b", "a;b", "$(a)", "`a`", "a'b", "a\nb", "a:b", "a,b", "../a", "*", "%p", "ä"]
        {
            let error = command_line("nc %h %p", &address(host)).unwrap_err();
            assert_eq!(error.kind(), io::ErrorKind::InvalidInput, "{host}");
        }
    }

    #[tokio::test]
    async fn bytes_pass_through_the_command() {
        let mut stream = start("echo %h:%p; cat", &address("b")).unwrap();
        stream.write_all(b"data").await.unwrap();
        stream.shutdown().await.unwrap();
        let mut received = String::new();
        stream.read_to_string(&mut received).await.unwrap();
        assert_eq!(received, "b:9092\ndata");
    }

    #[tokio::test]
    async fn first_read_reports_the_messages_of_a_failed_command() {
        let mut stream = start("echo no route >&2; echo to %h >&2; exit 255", &address("b")).unwrap();
        // More than a pipe holds, so the write lasts until the command has ended.
        stream.write_all(&vec![0; 1 << 20]).await.unwrap();
        let error = stream.read_u8().await.unwrap_err();
        assert_eq!(NotConnected::reason_in(&error).unwrap(), "the proxy command failed: no route; to b");
    }

    #[tokio::test]
    async fn children_that_ignore_the_end_of_their_input_end_with_the_connection() {
        let stream = spawn("trap '' HUP TERM; sleep 600 & wait").unwrap();
        let CommandStream { input, mut output, _group: group, .. } = stream;
        drop((input, group));
        // The output ends when the last process that has inherited it is gone.
        let ended = timeout(Duration::from_secs(120), output.read(&mut [0])).await;
        assert_eq!(ended.unwrap().unwrap(), 0);
    }
}

using System.Net.Sockets;

namespace ShardedKv.Actors.Links;

/// <summary>A connection whose writes do not need the thread pool. What the socket cannot take at once is sent by a
/// thread of the connection's own, and the writer continues on that thread.</summary>
/// <remarks>
/// An ordinary asynchronous write goes through the pool's queue each time the socket has room again, which is several
/// times for a large value. On a node that clients flood, that took longer than an election timeout, and the next
/// heartbeat waited behind it.
/// </remarks>
internal sealed class SendingStream : WaitingStream
{
    private static readonly TimeSpan CancellationCheck = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ThreadIdleMax = TimeSpan.FromSeconds(5);

    [ThreadStatic]
    private static Lock? _writerLock;

    // Monitor.Wait needs a plain object.
    private readonly object _gate = new();
    private Unsent? _unsent;
    private bool _hasThread;

    public SendingStream(Socket socket)
        : base(socket) => socket.Blocking = false;

    /// <summary>A writer holds this lock of its thread from its write until it awaits the result. A write that
    /// completed while the await was being set up would continue on the thread pool.</summary>
    public static Lock WriterLock => _writerLock ??= new Lock();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            buffer = buffer[SendSome(buffer.Span)..];
        }
        catch (Exception broken) when (broken is SocketException or ObjectDisposedException)
        {
            return ValueTask.FromException(new IOException(broken.Message, broken));
        }

        if (buffer.IsEmpty)
        {
            return ValueTask.CompletedTask;
        }

        var unsent = new Unsent(buffer, WriterLock, cancellationToken);
        return TryHandOver(unsent) ? new ValueTask(unsent.Sent.Task) : base.WriteAsync(buffer, cancellationToken);
    }

    /// <returns>How many bytes the socket took without waiting.</returns>
    private int SendSome(ReadOnlySpan<byte> bytes)
    {
        var sent = Socket.Send(bytes, SocketFlags.None, out var error);
        return error is SocketError.Success or SocketError.WouldBlock ? sent : throw new SocketException((int)error);
    }

    /// <returns>False if the process cannot start a thread now.</returns>
    private bool TryHandOver(Unsent unsent)
    {
        lock (_gate)
        {
            if (!_hasThread)
            {
                try
                {
                    new Thread(Run) { IsBackground = true, Name = "sharded-kv.send" }.UnsafeStart();
                }
                catch (Exception shortage) when (shortage is OutOfMemoryException or ThreadStartException)
                {
                    return false;
                }
            }

            (_unsent, _hasThread) = (unsent, true);
            Monitor.Pulse(_gate);
            return true;
        }
    }

    private void Run()
    {
        while (Next() is { } unsent)
        {
            try
            {
                SendAll(unsent.Bytes.Span, unsent.Cancellation);

                // Waits until the writer awaits the result.
                unsent.WriterLock.Enter();
                unsent.WriterLock.Exit();
                unsent.Sent.SetResult();
            }
            catch (OperationCanceledException)
            {
                unsent.Sent.SetCanceled(unsent.Cancellation);
            }
            catch (Exception broken) when (broken is SocketException or ObjectDisposedException or OutOfMemoryException)
            {
                unsent.Sent.SetException(new IOException(broken.Message, broken));
            }
        }
    }

    /// <returns>Null if there was nothing to send for a while. The thread then ends.</returns>
    private Unsent? Next()
    {
        lock (_gate)
        {
            if (_unsent is null)
            {
                Monitor.Wait(_gate, ThreadIdleMax);
            }

            var next = _unsent;
            (_unsent, _hasThread) = (null, next is not null);
            return next;
        }
    }

    private void SendAll(ReadOnlySpan<byte> bytes, CancellationToken cancellation)
    {
        while (!bytes.IsEmpty)
        {
            cancellation.ThrowIfCancellationRequested();
            Socket.Poll(CancellationCheck, SelectMode.SelectWrite);
            bytes = bytes[SendSome(bytes)..];
        }
    }

    private sealed record Unsent(ReadOnlyMemory<byte> Bytes, Lock WriterLock, CancellationToken Cancellation)
    {
        public TaskCompletionSource Sent { get; } = new();
    }
}

using System.Buffers;
using Akka.Actor;
using Google.Protobuf;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Peers;

/// <summary>One connection between the two ends of a link.</summary>
/// <remarks>
/// The link's actor does the writing. Reading runs on a dedicated thread or on the thread pool, and passes batches
/// straight to <see cref="Delivery"/>, bypassing the actor's mailbox.
/// <para>The creator calls <see cref="Begin"/> once. The reader reports the peer's first hello as
/// <see cref="HelloReceived"/>, and then waits until a link calls <see cref="Admit"/>. A connection that is not
/// admitted within <see cref="HandshakeTimeout"/> closes itself. However it ends, the reader sends one
/// <see cref="PeerConnectionClosed"/>.</para>
/// </remarks>
/// <param name="isOwn">True if this node dialed, and false if the peer did.</param>
/// <param name="clock">Returns monotonic milliseconds. It must be thread-safe.</param>
internal sealed class PeerConnection(LinkPipe pipe, bool isOwn, PeerSettings settings, Func<long> clock)
    : IPeerTransport, IDisposable
{
    // The frame limit until the connection is admitted. A hello is small: mostly names and addresses.
    private const int HelloBytesMax = 16 * 1024;

    // The most probes and echoes that wait while the connection is busy. Further ones are dropped.
    private const int UnsentItemsMax = 16;

    // On a connection that may be slow, the link is told each time that ReportedBytesMin more bytes have arrived, but
    // at most once in ReportPause milliseconds.
    private const int ReportedBytesMin = 8 * 1024;
    private const long ReportPause = 200;

    // On such a connection, bulk goes in batches of about this size, so that heartbeats and probes fit between them.
    private const int SlowBulkBytes = 32 * 1024;

    // The handshake timeout: a link must admit the connection within this time.
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource<(IActorRef Link, Delivery Delivery)> _admission =
        new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IActorRef _greeter = ActorRefs.Nobody;
    private PeerWire.Hello? _pendingHello;
    private Batch? _unsent;
    private long _heardAt;
    private long _busySince;
    private volatile bool _isBusy;
    private bool _hasThread;
    private long _unreportedBytes;
    private long _reportedAt;

    public bool IsOwn => isOwn;

    /// <summary>
    /// Whether one end is a read-only node, so that a frame may take longer than any timeout. Set it before
    /// <see cref="Admit"/>.
    /// </summary>
    public bool MayBeSlow { get; set; }

    /// <summary>The address of the other end, for log messages.</summary>
    public string Peer => pipe.Peer;

    /// <summary>When data last arrived, in monotonic milliseconds.</summary>
    public long HeardAt => Volatile.Read(ref _heardAt);

    public bool IsBusy => _isBusy;

    /// <summary>How long the current flush has been pending, in milliseconds, or 0 if none is.</summary>
    public long BusyFor => _isBusy ? clock() - _busySince : 0;

    // A connection needs no credit window. The socket buffers little unsent data, and IsBusy provides backpressure.
    public long FreeCapacity => long.MaxValue;

    public long FreeBulkCapacity => MayBeSlow ? SlowBulkBytes : long.MaxValue;

    /// <summary>Writes the protocol's opening and starts reading. Call it once.</summary>
    /// <param name="greeter">Gets the first <see cref="HelloReceived"/>. It also gets
    /// <see cref="PeerConnectionClosed"/> if no link admits the connection.</param>
    /// <param name="hello">The hello to send if this node dialed, or null for an inbound connection.</param>
    public void Begin(IActorRef greeter, PeerWire.Hello? hello)
    {
        _greeter = greeter;
        LinkFrames.WriteOpening(pipe.Output);
        if (hello is null)
        {
            Flush();
        }
        else
        {
            SendHello(hello);
        }

        // Only a connection that receives traffic gets a thread. Nodes send on the connections that they dialed, so
        // that is an inbound one, except that a client node gets its replies on the connection that it dialed.
        _hasThread = (!isOwn || hello?.Identity.IsClient == true) && pipe.TryWaitOnReader();
        if (_hasThread)
        {
            new Thread(() => _ = ReadAsync()) { IsBackground = true, Name = "sharded-kv.link" }.Start();
        }
        else
        {
            _ = Task.Run(ReadAsync);
        }
    }

    /// <summary>
    /// Completes the handshake. From now on, batches go to <paramref name="delivery"/> and hellos to
    /// <paramref name="link"/>.
    /// </summary>
    public void Admit(IActorRef link, Delivery delivery)
    {
        pipe.Admit();
        _admission.TrySetResult((link, delivery));
    }

    public void SendHello(PeerWire.Hello hello)
    {
        if (_isBusy)
        {
            _pendingHello = hello;
            return;
        }

        Write(LinkFrameKind.Hello, HelloCodec.Write(hello));
    }

    public void Send(Batch batch, int bytes) => Write(LinkFrameKind.Batch, batch);

    /// <summary>Sends a probe or an echo ahead of everything that waits in the outbox.</summary>
    public void Send(LinkItem item)
    {
        _unsent ??= new Batch();
        if (_unsent.Links.Count < UnsentItemsMax)
        {
            _unsent.Links.Add(item);
        }

        Resume();
    }

    /// <summary>
    /// Sends the hello and the link items that were held while the connection was busy. Call it on
    /// <see cref="TransportWritable"/>, before anything else is sent.
    /// </summary>
    public void Resume()
    {
        if (!_isBusy && _pendingHello is { } hello)
        {
            _pendingHello = null;
            SendHello(hello);
        }

        if (!_isBusy && _unsent is { } batch)
        {
            _unsent = null;
            Write(LinkFrameKind.Batch, batch);
        }
    }

    /// <summary>Ends the connection at once.</summary>
    public void Dispose()
    {
        _admission.TrySetCanceled();
        pipe.Dispose();
    }

    private void Write(LinkFrameKind kind, IMessage body)
    {
        try
        {
            LinkFrames.Write(pipe.Output, kind, body);
            Flush();
        }
        catch (Exception broken) when (broken is IOException or ObjectDisposedException or InvalidOperationException)
        {
            // The connection has ended. The reader will report that.
            pipe.Dispose();
        }
    }

    private void Flush()
    {
        using var writing = SendingStream.WriterLock.EnterScope();
        var flush = pipe.Output.FlushAsync();
        if (flush.IsCompletedSuccessfully)
        {
            _ = flush.Result;
            return;
        }

        _busySince = clock();
        _isBusy = true;
        _ = FlushedAsync(flush);
    }

    private async Task FlushedAsync(ValueTask<System.IO.Pipelines.FlushResult> flush)
    {
        try
        {
            await flush.ConfigureAwait(false);
            _isBusy = false;
            var (link, _) = await _admission.Task.ConfigureAwait(false);
            link.Tell(TransportWritable.Instance);
        }
        catch (Exception broken) when (broken
            is IOException or ObjectDisposedException or OperationCanceledException or InvalidOperationException)
        {
            // The connection stays busy, and the reader will report its end.
            pipe.Dispose();
        }
    }

    private async Task ReadAsync()
    {
        string? reason = null;
        using var patience = new Timer(
            _ =>
            {
                if (!_admission.Task.IsCompleted)
                {
                    Dispose();
                }
            },
            null,
            HandshakeTimeout,
            Timeout.InfiniteTimeSpan);
        try
        {
            await ReadAllAsync().ConfigureAwait(false);
        }
        catch (Exception broken) when (broken
            is PeerProtocolException or InvalidProtocolBufferException or ArgumentException
            or Raft.Messages.MessageFormatException)
        {
            reason = broken.Message;
        }
        catch (Exception broken) when (broken
            is IOException or ObjectDisposedException or OperationCanceledException or InvalidOperationException)
        {
            // The connection broke, or this end was closed.
        }
        finally
        {
            var link = _admission.Task.IsCompletedSuccessfully ? _admission.Task.Result.Link : _greeter;
            Dispose();
            link.Tell(new PeerConnectionClosed(this, reason));
        }
    }

    private void Report(long newBytes, IActorRef link)
    {
        _unreportedBytes += newBytes;
        if (_unreportedBytes >= ReportedBytesMin && HeardAt - _reportedAt >= ReportPause)
        {
            (_unreportedBytes, _reportedAt) = (0, HeardAt);
            link.Tell(BytesArrived.Instance);
        }
    }

    /// <summary>Delivers the batches that precede the next hello, and returns that hello.</summary>
    /// <param name="delivery">Null until a link has admitted this connection.</param>
    /// <returns>Null if no whole hello follows them.</returns>
    private PeerWire.Hello? TryReadHello(ref ReadOnlySequence<byte> buffer, Delivery? delivery)
    {
        var bytesMax = delivery is null ? HelloBytesMax : settings.BatchBytesMax;
        if (delivery is not null)
        {
            ReceivedBatch.DispatchAll(delivery, ref buffer, bytesMax);
        }

        if (!LinkFrames.TryRead(ref buffer, bytesMax, out var kind, out var body))
        {
            return null;
        }

        return kind == LinkFrameKind.Hello
            ? HelloCodec.Read(Hello.Parser.ParseFrom(body))
            : throw new PeerProtocolException(delivery is null
                ? "it did not start with a handshake"
                : $"it sent a frame of kind {(int)kind}, which this version does not know");
    }

    private async Task ReadAllAsync()
    {
        var input = pipe.Input;
        var isOpen = false;
        Delivery? delivery = null;
        IActorRef? link = null;
        var heldBytes = 0L;
        while (true)
        {
            var read = await input.ReadAsync().ConfigureAwait(false);
            var buffer = read.Buffer;
            Volatile.Write(ref _heardAt, clock());
            if (link is not null && MayBeSlow)
            {
                Report(buffer.Length - heldBytes, link);
            }

            isOpen = isOpen || LinkFrames.TryReadOpening(ref buffer);
            while (isOpen && TryReadHello(ref buffer, delivery) is { } hello)
            {
                (link ?? _greeter).Tell(new HelloReceived(this, hello));
                if (_hasThread)
                {
                    Task.WaitAny(_admission.Task);
                }

                (link, delivery) = await _admission.Task.ConfigureAwait(false);
            }

            heldBytes = buffer.Length;
            input.AdvanceTo(buffer.Start, buffer.End);
            if (read.IsCompleted)
            {
                return;
            }
        }
    }
}

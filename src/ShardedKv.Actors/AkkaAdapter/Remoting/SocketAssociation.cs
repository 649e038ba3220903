using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Threads;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>One connection of <see cref="SocketTransport"/>. A frame is a length of four bytes and a payload.</summary>
internal sealed class SocketAssociation : AssociationHandle
{
    /// <summary>Beyond this many unsent bytes a write is refused, and Akka.Remote tries it again later.</summary>
    private const int QueuedBytesMax = 8 * 1024 * 1024;

    /// <summary>Queued frames are joined into writes of about this size.</summary>
    private const int WriteBytes = 64 * 1024;

    private const int ReadBytes = 16 * 1024;

    /// <summary>How long a closing connection waits for the peer to take the last frames.</summary>
    private static readonly TimeSpan LingerMax = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan NudgePauseFirst = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan NudgePauseMax = TimeSpan.FromSeconds(2);

    private readonly Socket _socket;
    private readonly SocketSettings _settings;
    private readonly SparseLog _log;
    private readonly Channel<ByteString> _queue = Channel.CreateUnbounded<ByteString>(new() { SingleReader = true });
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<bool> _hasFrame = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IDisposable? _handshake;
    private long _queuedBytes;

    /// <param name="handshake">Of an incoming connection; it is finished when Akka.Remote answers.</param>
    public SocketAssociation(
        Address local,
        Address remote,
        Socket socket,
        Stream stream,
        SocketSettings settings,
        SparseLog log,
        IDisposable? handshake)
        : base(local, remote)
    {
        (_socket, _settings, _log, _handshake) = (socket, settings, log, handshake);
        _ = RunAsync(stream);
    }

    /// <summary>Completes when the socket is closed. Never fails.</summary>
    public Task Ended => _ended.Task;

    /// <summary>False if the connection ends before its first frame. Akka.Remote need not hear of such a one.</summary>
    public Task<bool> HasFrameAsync() => _hasFrame.Task;

    /// <summary>Sends a few empty frames, which both transports skip, until the peer answers.</summary>
    /// <remarks>
    /// Akka's transport leaves a frame unread that arrives together with the end of the TLS handshake, until more
    /// bytes come. Otherwise that would be the first heartbeat, seconds later.
    /// </remarks>
    public async Task NudgeAsync()
    {
        for (var pause = NudgePauseFirst; pause <= NudgePauseMax; pause *= 2)
        {
            if (await _hasFrame.Task.EndsWithinAsync(pause).ConfigureAwait(false))
            {
                return;
            }

            Write(ByteString.Empty);
        }
    }

    public override bool Write(ByteString payload)
    {
        Interlocked.Exchange(ref _handshake, null)?.Dispose();
        if (Volatile.Read(ref _queuedBytes) > QueuedBytesMax)
        {
            return false;
        }

        // On a closed connection the frame is lost, like one on its way. Refused, Akka.Remote would keep retrying it.
        Interlocked.Add(ref _queuedBytes, payload.Length);
        _queue.Writer.TryWrite(payload);
        return true;
    }

    [Obsolete("Akka.Remote calls it through the overload with a reason.")]
    public override void Disassociate() => _ = CloseAsync();

    /// <summary>Sends what is queued, and closes.</summary>
    public async Task CloseAsync()
    {
        _queue.Writer.TryComplete();
        await Ended.WaitAsync(LingerMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        End();
    }

    private void End()
    {
        _queue.Writer.TryComplete();
        _socket.Dispose();
        Interlocked.Exchange(ref _handshake, null)?.Dispose();
        _hasFrame.TrySetResult(false);
        _ended.TrySetResult();
    }

    private async Task RunAsync(Stream stream)
    {
        var writing = WriteAllAsync(stream);
        try
        {
            await ReadAllAsync(new BufferedStream(stream, ReadBytes)).ConfigureAwait(false);
        }
        catch (InvalidDataException broken)
        {
            _log.Warning($"The remoting connection with {RemoteAddress} was closed: {broken.Message}");
        }
        catch (Exception)
        {
            // Whatever ended the connection, Akka.Remote is told below and connects again when it needs to.
        }

        End();
        await writing.ConfigureAwait(false);
        await stream.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        (await ReadHandlerSource.Task.ConfigureAwait(false)).Notify(new Disassociated(DisassociateInfo.Unknown));
    }

    private async Task ReadAllAsync(Stream input)
    {
        var header = new byte[sizeof(int)];
        IHandleEventListener? akka = null;
        while (true)
        {
            await input.ReadExactlyAsync(header).ConfigureAwait(false);
            var payload = new byte[LengthIn(header)];
            if (payload.Length == 0)
            {
                continue;
            }

            await input.ReadExactlyAsync(payload).ConfigureAwait(false);
            if (akka is null)
            {
                _hasFrame.TrySetResult(true);
                if (await Task.WhenAny(ReadHandlerSource.Task, Ended).ConfigureAwait(false) == Ended)
                {
                    return;
                }

                // Without yielding, this loop would go on inside the actor that set the handler.
                akka = await ReadHandlerSource.Task.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            }

            akka.Notify(new InboundPayload(UnsafeByteOperations.UnsafeWrap(payload)));
        }
    }

    private uint LengthIn(byte[] header)
    {
        var length = _settings.IsBigEndian
            ? BinaryPrimitives.ReadUInt32BigEndian(header)
            : BinaryPrimitives.ReadUInt32LittleEndian(header);
        return length <= _settings.FrameBytesMax ? length : throw new InvalidDataException(
            $"it announced a frame of {length} bytes, but the limit is {_settings.FrameBytesMax}. "
            + "Either it is not a node, or only one side uses TLS.");
    }

    private async Task WriteAllAsync(Stream output)
    {
        try
        {
            var frames = new ArrayBufferWriter<byte>();
            while (await _queue.Reader.WaitToReadAsync().ConfigureAwait(false))
            {
                while (frames.WrittenCount < WriteBytes && _queue.Reader.TryRead(out var payload))
                {
                    Interlocked.Add(ref _queuedBytes, -payload.Length);
                    Append(frames, payload);
                }

                await output.WriteAsync(frames.WrittenMemory).ConfigureAwait(false);
                frames.ResetWrittenCount();
            }

            // Without this, closing under a pending read resets the connection and drops the last frames.
            _socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception)
        {
            // Reading fails too once the socket is closed, and tells Akka.Remote.
        }

        End();
    }

    private void Append(ArrayBufferWriter<byte> frames, ByteString payload)
    {
        var length = _settings.IsBigEndian ? BinaryPrimitives.ReverseEndianness(payload.Length) : payload.Length;
        BinaryPrimitives.WriteInt32LittleEndian(frames.GetSpan(sizeof(int)), length);
        frames.Advance(sizeof(int));
        frames.Write(payload.Span);
    }
}

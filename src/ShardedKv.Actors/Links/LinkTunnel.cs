using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;

namespace ShardedKv.Actors.Links;

/// <summary>One end of a connection of <see cref="RemotingLinks"/>. It sends the connection's bytes to the other end as
/// messages, each of which has a kind, a position in the stream, and data.</summary>
/// <remarks>Nothing is sent again. A connection that has lost a message ends or falls silent, like a TCP connection
/// after a long cut, and its link then dials anew.</remarks>
/// <param name="accept">Gets the connection if the other end has dialed it.</param>
internal sealed class LinkTunnel(Action<LinkPipe>? accept) : UntypedActor
{
    private const int HeaderBytes = 1 + sizeof(long);

    /// <summary>This fits into the smallest frames that Akka.Remote allows.</summary>
    private const int DataBytesMax = 16 * 1024;

    /// <summary>Akka.Remote's throttle holds back a large message that follows another, until a small one has passed.
    /// So an acknowledgement goes before every message with more data than this.</summary>
    private const int SmallBytesMax = 512;

    /// <summary>The most that is sent and not acknowledged. On a throttled network, the application's own messages wait
    /// behind that much.</summary>
    private const int WindowBytes = 4 * DataBytesMax;

    private readonly Pipe _outgoing = new(new PipeOptions(
        pauseWriterThreshold: WindowBytes, resumeWriterThreshold: DataBytesMax, useSynchronizationContext: false));

    // The link's reader takes every frame as soon as it is whole, so this need not hold the other end back.
    private readonly Pipe _incoming = new(new PipeOptions(pauseWriterThreshold: 0, useSynchronizationContext: false));

    private IActorRef _other = Context.System.DeadLetters;
    private Dial? _dial;
    private MemoryEnd? _linkEnd;
    private long _sent;
    private long _acknowledged;
    private long _received;
    private long _reported;
    private bool _isReading;
    private bool _isClosing;

    private enum Kind : byte
    {
        Open,
        Opened,
        Data,
        Acknowledgement,
        Close,
    }

    public static bool IsOpening(object message) => message is byte[] and [(byte)Kind.Open, ..];

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Dial dial:
                Begin(dial);
                break;
            case byte[] { Length: >= HeaderBytes } bytes:
                Handle((Kind)bytes[0], BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(1)), bytes);
                break;
            case Read read:
                _isReading = false;
                Send(read.Result.Buffer);
                break;
            case LinkEnded:
                // What the link has flushed last may say why it ends.
                _isClosing = true;
                ReadMore();
                break;
            case DisassociatedEvent gone when gone.RemoteAddress == _other.Path.Address:
                Context.Stop(Self);
                break;
        }
    }

    protected override void PostStop()
    {
        if (_linkEnd is not null && CoordinatedShutdown.Get(Context.System).ShutdownReason is null)
        {
            _other.Tell(Message(Kind.Close, 0), Self);
        }

        _linkEnd?.End();
        Context.System.EventStream.Unsubscribe(Self);
    }

    private static byte[] Message(Kind kind, long position, ReadOnlySequence<byte> data = default)
    {
        var message = new byte[HeaderBytes + data.Length];
        message[0] = (byte)kind;
        BinaryPrimitives.WriteInt64LittleEndian(message.AsSpan(1), position);
        data.CopyTo(message.AsSpan(HeaderBytes));
        return message;
    }

    private void Begin(Dial dial)
    {
        var (self, system) = (Self, Context.System);
        _dial = dial;
        _ = dial.Opened.Task.ContinueWith(
            _ => system.Stop(self), CancellationToken.None, TaskContinuationOptions.OnlyOnCanceled,
            TaskScheduler.Default);
        Context.ActorSelection(dial.Door).Tell(Message(Kind.Open, 0), self);
    }

    private void Handle(Kind kind, long position, byte[] message)
    {
        switch (kind)
        {
            case Kind.Open when _linkEnd is null && accept is not null:
                Sender.Tell(Message(Kind.Opened, 0), Self);
                accept(Connect());
                break;
            case Kind.Opened when _linkEnd is null && _dial is not null:
                _dial.Opened.TrySetResult(Connect());
                break;
            case Kind.Data when position == _received:
                _received += message.Length - HeaderBytes;
                _incoming.Writer.Write(message.AsSpan(HeaderBytes));
                _ = _incoming.Writer.FlushAsync().AsTask();
                if (_received - _reported >= DataBytesMax)
                {
                    Acknowledge();
                }

                break;
            case Kind.Acknowledgement:
                _acknowledged = position;
                ReadMore();
                break;
            default:
                Context.Stop(Self);
                break;
        }
    }

    private LinkPipe Connect()
    {
        var (self, end) = (Self, new MemoryEnd(_incoming.Reader, _outgoing.Writer));
        (_other, _linkEnd) = (Sender, end);
        Context.System.EventStream.Subscribe(self, typeof(DisassociatedEvent));
        ReadMore();
        return new LinkPipe(end, $"{_other.Path.Address}", () =>
        {
            end.End();
            self.Tell(new LinkEnded());
        });
    }

    private void Acknowledge()
    {
        _reported = _received;
        _other.Tell(Message(Kind.Acknowledgement, _reported), Self);
    }

    private void ReadMore()
    {
        if (_isClosing)
        {
            _outgoing.Reader.CancelPendingRead();
        }

        if (!_isReading && (_isClosing || _sent - _acknowledged < WindowBytes))
        {
            _isReading = true;
            _outgoing.Reader.ReadAsync().AsTask().PipeTo(Self, success: result => new Read(result));
        }
    }

    private void Send(ReadOnlySequence<byte> unsent)
    {
        while (!unsent.IsEmpty && _sent - _acknowledged < WindowBytes)
        {
            var data = unsent.Slice(0, Math.Min(unsent.Length, DataBytesMax));
            if (data.Length > SmallBytesMax)
            {
                Acknowledge();
            }

            _other.Tell(Message(Kind.Data, _sent, data), Self);
            (_sent, unsent) = (_sent + data.Length, unsent.Slice(data.End));
        }

        _outgoing.Reader.AdvanceTo(unsent.Start);
        if (_isClosing)
        {
            Context.Stop(Self);
        }
        else
        {
            ReadMore();
        }
    }

    /// <summary>Asks for a connection. Cancelling <paramref name="Opened"/> gives it up.</summary>
    internal sealed record Dial(ActorPath Door, TaskCompletionSource<LinkPipe> Opened)
        : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Read(ReadResult Result) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record LinkEnded : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}

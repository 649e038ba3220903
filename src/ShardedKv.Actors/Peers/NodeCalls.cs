using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Text;
using Akka.Actor;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Peers;

/// <summary>The operations that one node can call on another. The numbers are part of the wire format.</summary>
internal enum NodeCallKind : byte
{
    BackUpShard = 1,
    KeepCut = 2,
    Survey = 3,
    RecoveryOrders = 4,
    AwaitAccess = 5,
    HotKeys = 6,
    Settings = 7,
    LastBackupFailure = 8,
    TimeOfDay = 9,
    BackupSchedule = 10,
    BackUpNow = 11,
    ReadExport = 12,
}

/// <summary>A call was not answered, or has failed at the other node.</summary>
internal sealed class NodeCallException(string message, bool isAnswered) : Exception(message)
{
    public bool IsAnswered => isAnswered;

    /// <summary>Null unless the store has asked for a pause.</summary>
    public Busy? Busy { get; init; }
}

/// <summary>
/// Makes remote procedure calls between nodes, for rare work that runs outside the actors. It is thread-safe.
/// </summary>
/// <remarks>A call may be lost, so its caller repeats it, and its handler must be idempotent.</remarks>
internal sealed class NodeCalls(NodeName self)
{
    /// <summary>The most incoming calls that are handled concurrently. Further calls are dropped.</summary>
    private const int HandledMax = 256;

    private const int HeadBytes = sizeof(long) + 1;
    private const byte Succeeded = 0;
    private const byte Failed = 1;

    /// <summary>How long a call to all nodes waits for a read-only node, in addition to the round trip to it.</summary>
    public static readonly TimeSpan ReadOnlyWaitMax = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<NodeCallKind, Func<ReadOnlyMemory<byte>, Task<byte[]>>> _handlers = new();
    private readonly ConcurrentDictionary<(NodeName, long), TaskCompletionSource<ReadOnlyMemory<byte>>> _waiting =
        new();
    private volatile PeerTable? _peers;
    private long _lastNumber = Random.Shared.NextInt64(long.MaxValue / 2);
    private int _handled;

    public void SendThrough(PeerTable peers) => _peers = peers;

    /// <summary>Whether the direct link to the node is broken, so that other nodes carry the calls to it.</summary>
    public bool IsRelayed(NodeName node) => _peers?.Network.Now.Own.GetValueOrDefault(node) is { Via: not null };

    /// <summary>The timeout for one node when all nodes are called. It is short for a read-only node, and zero if that
    /// node is not connected, so that it does not hold up the answers of the others.</summary>
    public TimeSpan TimeoutAmongAll(NodeName node, TimeSpan usual)
    {
        if (_peers?.Network.Now is not { } map || !map.ReadOnly.Contains(node))
        {
            return usual;
        }

        var wait = map.Own.TryGetValue(node, out var link)
            ? ReadOnlyWaitMax + link.RoundTrip.GetValueOrDefault()
            : TimeSpan.Zero;
        return wait < usual ? wait : usual;
    }

    /// <summary>Registers the handler for one kind of call.</summary>
    /// <param name="handler">The message of an exception that it throws goes to the caller.</param>
    public void Handle(NodeCallKind kind, Func<ReadOnlyMemory<byte>, Task<byte[]>> handler) =>
        _handlers[kind] = handler;

    /// <param name="node">The node to call, which may be this node.</param>
    /// <exception cref="NodeCallException">There was no answer in time, or the handler has failed.</exception>
    public async Task<ReadOnlyMemory<byte>> CallAsync(
        NodeName node, NodeCallKind kind, byte[] body, TimeSpan timeout, CancellationToken cancellation)
    {
        var number = Interlocked.Increment(ref _lastNumber);
        var answer = _waiting[(node, number)] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            Send(new PeerMessage(node, PeerMessageKind.Call, Encode(number, (byte)kind, body)));
            var bytes = await answer.Task.WaitAsync(timeout, cancellation).ConfigureAwait(false);
            return bytes.Span[HeadBytes - 1] == Succeeded
                ? bytes[HeadBytes..]
                : throw new NodeCallException($"node {node}: {Encoding.UTF8.GetString(bytes.Span[HeadBytes..])}", true);
        }
        catch (TimeoutException)
        {
            throw new NodeCallException($"node {node} did not answer within {timeout.TotalSeconds} s", false);
        }
        finally
        {
            _waiting.TryRemove((node, number), out _);
        }
    }

    /// <summary>Handles a call or an answer from another node. It never blocks.</summary>
    public void Receive(PeerMessage message)
    {
        if (message.Body.Length < HeadBytes)
        {
            return;
        }

        var number = BinaryPrimitives.ReadInt64BigEndian(message.Body.Span);
        var bytes = message.Body.ToArray();
        if (message.Kind == PeerMessageKind.CallAnswer)
        {
            _waiting.GetValueOrDefault((message.Peer, number))?.TrySetResult(bytes);
        }
        else if (Volatile.Read(ref _handled) < HandledMax)
        {
            Interlocked.Increment(ref _handled);
            _ = Task.Run(() => AnswerAsync(message.Peer, number, bytes));
        }
    }

    private static byte[] Encode(long number, byte tag, ReadOnlySpan<byte> body)
    {
        var bytes = new byte[HeadBytes + body.Length];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        bytes[HeadBytes - 1] = tag;
        body.CopyTo(bytes.AsSpan(HeadBytes));
        return bytes;
    }

    private async Task AnswerAsync(NodeName caller, long number, byte[] call)
    {
        byte[] answer;
        try
        {
            answer = _handlers.TryGetValue((NodeCallKind)call[HeadBytes - 1], out var handler)
                ? Encode(number, Succeeded, await handler(call.AsMemory(HeadBytes)).ConfigureAwait(false))
                : Encode(number, Failed, "it is still starting, or its version does not know this call"u8);
        }
        catch (Exception failure)
        {
            answer = Encode(number, Failed, Encoding.UTF8.GetBytes(failure.Message));
        }

        Interlocked.Decrement(ref _handled);
        Send(new PeerMessage(caller, PeerMessageKind.CallAnswer, answer));
    }

    private void Send(PeerMessage message)
    {
        if (message.Peer == self)
        {
            Receive(message);
        }
        else
        {
            _peers?.LinkTo(message.Peer)?.Tell(message, ActorRefs.NoSender);
        }
    }
}

using ShardedKv.Core.Requests;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Clients;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Reads;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Nodes;

/// <summary>Brings clients' reads to a replica, and reads the values from its store, at once or later.</summary>
internal sealed class KeyReader(ReplicaContext context)
{
    private readonly HeldReads<Caller> _watches = new();

    private long _gets;

    /// <summary>What the replica has published last.</summary>
    public ReadPermit? Permit { get; set; }

    /// <summary>Does what a caller's thread on the replica's node does: it reads under the permit, without an input to
    /// the replica. Every such read is judged. In mixed worlds, most of them are also the client's answer.</summary>
    /// <returns>False if the read has to go to the replica.</returns>
    public bool TryAnswerDirectly(Packet packet)
    {
        var bytes = ReadIn(packet);
        if (bytes.IsEmpty || Permit is not { } permit || Read(packet, bytes) is not { Request: Get get } read)
        {
            return false;
        }

        var (now, store) = (context.Node.Clock.Now, context.Disk.Store);
        using var snapshot = new PartlyResident(store, missing: ++_gets % 7);
        if (permit.IndexFor(get.Tier, now) is not { } index
            || context.Machine.ServeFromMemory(get, snapshot, index, permit.LogTimeAt(now), null) is not { } reply)
        {
            return false;
        }

        var value = new ServedValue(get, reply, Revision(get));
        if (context.World.Scenario.Mixed is null || _gets % 4 == 0)
        {
            CurrentReadCheck.Served(context.Disk, read.Origin.Known, store.Applied.Index);
            context.Checks.Served(context.Disk, value, NodeDrift());
            return false;
        }

        Show(new ReadKeys<Caller>([read], Lease: null), [value], store.Applied.Index);
        return true;
    }

    /// <summary>Reads a linearizable get at once, and judges the value when a round of the whole node has confirmed it.
    /// In mixed worlds, that value is also the client's answer.</summary>
    /// <param name="ask">Brings the read to the replica if no round confirms it.</param>
    /// <returns>False if the read has to go to the replica.</returns>
    public bool TryShareRound(Packet packet, Action<Packet> ask)
    {
        var (now, store, bytes) = (context.Node.Clock.Now, context.Disk.Store, ReadIn(packet));
        if (bytes.IsEmpty || Permit is not { } permit)
        {
            return false;
        }

        var read = Read(packet, bytes);
        if (permit.PlainGetOf(read.Request) is not { } get
            || permit.ClaimFor(context.Disk.Group, context.Disk.Replica, get.Tier, now) is not { } claim)
        {
            return false;
        }

        using var snapshot = new PartlyResident(store, missing: _gets % 7);
        if (context.Machine.ServeFromMemory(
            get, snapshot, permit.Authority.Commit, permit.LogTimeAt(now), null) is not { } reply)
        {
            return false;
        }

        // A sender's term vouches for the time at which the read was sent, not for that of its arrival.
        var sender = (packet as ReadPacket)?.Sender ?? (packet as RequestPacket)?.Sender;
        if (sender is not null && claim.IsConfirmedBy(sender.Check))
        {
            read = read with { Origin = read.Origin with { Known = sender.Known } };
        }

        var (value, state, rounds) = (new ServedValue(get, reply, Revision(get)), store.Applied.Index, context.Node.Reads!);
        if (context.World.Scenario.Mixed is null)
        {
            rounds.TryAdd(
                claim, sender?.Check, () => CurrentReadCheck.Served(context.Disk, read.Origin.Known, state), () => { });
            return false;
        }

        return rounds.TryAdd(
            claim, sender?.Check, () => Show(new ReadKeys<Caller>([read], Lease: null), [value], state), () => ask(packet));
    }

    public void Ask(RequestPacket request) => context.Replica.Read(Read(request, request.Bytes).Origin, request.Bytes);

    public void Ask(ReadPacket packet)
    {
        var read = Read(packet, packet.Bytes);
        if (read.Request.ReadAt == ReadTier.Linearizable)
        {
            context.Replica.Read(new ForwardedRead(read));
        }
        else
        {
            context.Replica.Read(read.Origin, packet.Bytes);
        }
    }

    /// <summary>What is read under a lease is shown later: a process may stand still in between, and the lease run out.</summary>
    public void Serve(ReadKeys<Caller> reads)
    {
        if (reads.Lease is null)
        {
            // A bounded read is judged when it is shown.
            var pauseMax = reads.Reads.Any(read => read.Request.ReadAt is ReadTier.BoundedTier) ? TimeSpan.Zero : TimeSpan.FromMilliseconds(50);
            AtOnceOrLater(pauseMax, () => Show(reads, Values(reads), context.Disk.Store.Applied.Index));
            return;
        }

        var (values, state) = (Values(reads), context.Disk.Store.Applied.Index);

        // A process that stands still for seconds is a fault, and calm worlds have none.
        var isCalm = context.World.Scenario.Mixed is { IsCalm: true };
        AtOnceOrLater(isCalm ? TimeSpan.FromMilliseconds(50) : TimeSpan.FromSeconds(2), () =>
        {
            if (context.Replica.CheckLeaseOrRetry(reads))
            {
                Show(reads, values, state);
            }
        });
    }

    public void Serve(ForwardedRead read) => Serve(new ReadKeys<Caller>([read.Read], Lease: null));

    public void Find(FindExpired look) =>
        AtOnceOrLater(TimeSpan.FromMilliseconds(50), () => context.Replica.ExpiredFound(context.Machine.FindExpired(context.Disk.Store, look.Now, look.KeysMax)));

    /// <summary>A region goes on with what is found.</summary>
    public void Find(FindUnfinished look) => AtOnceOrLater(TimeSpan.FromMilliseconds(50), () =>
    {
        foreach (var left in context.Machine.FindUnfinished(context.Disk.Store, look.Now))
        {
            context.Random.Pick(context.World.Regions).Accept(new ClientCall(new Call(0, left, 0, context.World.Time.Now), _ => { }), context.World.Scenario.Load.Deadline);
        }
    });

    /// <summary>Whenever the store has changed.</summary>
    public void TellWatches()
    {
        if (context.Shards is { } shards
            && _watches.TakeReady(shards, context.Node.Clock.Now) is { IsEmpty: false } ready)
        {
            Serve(new ReadKeys<Caller>(ready, Lease: null));
        }
    }

    /// <summary>A read that was refused is not asked again by who asks any one replica.</summary>
    public void Refuse(Caller caller, KvReply reply) => Send(caller.Packet, reply, isRefusal: true);

    /// <returns>Empty if the packet is no read.</returns>
    private static ReadOnlyMemory<byte> ReadIn(Packet packet) =>
        (packet as ReadPacket)?.Bytes ?? (packet is RequestPacket { IsWrite: false } asked ? asked.Bytes : default);

    private KeyRead<Caller> Read(Packet packet, ReadOnlyMemory<byte> bytes)
    {
        var request = RequestCodec.Decode(bytes);
        return new KeyRead<Caller>(new Caller(packet, request.ReadAt!.AnyReplica ? LogIndex.Zero : context.Checks.Log(context.Disk.Group).Last), request);
    }

    private void AtOnceOrLater(TimeSpan pauseMax, Action step)
    {
        if (context.Random.Chance(20))
        {
            context.After(context.Random.UpTo(pauseMax), step);
        }
        else
        {
            step();
        }
    }

    /// <param name="state">The newest entry in the state that the values were read from.</param>
    private void Show(ReadKeys<Caller> reads, ServedValue[] values, LogIndex state)
    {
        foreach (var (read, value) in reads.Reads.Zip(values))
        {
            if (HeldReads<Caller>.ShouldHold(read.Request, value.Reply))
            {
                _watches.Hold(read.Origin, read.Request, context.Node.Clock.Now);
                continue;
            }

            CurrentReadCheck.Served(context.Disk, read.Origin.Known, state);
            context.Trace.Line(context.Who, $"shows {MessageText.Of(read.Request)}, {read.Request.ReadAt}: {MessageText.Of(value.Reply)} at v{value.Revision}");
            if (value.Request is Get)
            {
                context.Checks.Served(context.Disk, value, NodeDrift());
            }

            context.Checks.ReadOnly.Reads += context.Node.IsReadOnly && value.Reply is not TooStale ? 1 : 0;
            Send(read.Origin.Packet, value.Reply, isRefusal: false);
        }

        // Entries may have been applied since the values were read.
        TellWatches();
    }

    private ServedValue[] Values(ReadKeys<Caller> reads) =>
        [.. reads.Reads.Select(read => new ServedValue((read.Request as RetriedRead)?.Read ?? read.Request, context.Machine.Read(read.Request, context.Disk.Store, reads.Now), Revision(read.Request)))];

    private long Revision(KvRequest request)
    {
        var meta = context.World.Meta;
        var shard = meta.LastConfiguration().Find(request.PlaceBy(meta.Limits.Hashing))!.Shard;
        foreach (var status in context.Machine.Status(context.Disk.Store).Shards)
        {
            if (status.Shard == shard && status.State == ShardState.Serving)
            {
                return status.Revision.Value;
            }
        }

        return 0;
    }

    private void Send(Packet packet, KvReply reply, bool isRefusal)
    {
        if (packet is ReadPacket direct)
        {
            context.Checks.DirectReads += isRefusal ? 0 : 1;
            context.World.Send(context.Node, direct.Region, new ReadReplyPacket(direct.Id, isRefusal ? null : ReplyCodec.Encode(reply)));
        }
        else
        {
            var request = (RequestPacket)packet;
            context.World.Send(context.Node, request.Region, Replies.To(request, reply));
        }
    }

    /// <summary>How much longer a span of this node's time may be in truth, with the tick that its life's time may be old.</summary>
    private Func<TimeSpan, TimeSpan> NodeDrift() =>
        span => ((span + (context.World.Scenario.Tick * 2)) * (1000.0 / (1000 - context.World.Scenario.DriftPerMille))) + TimeSpan.FromMilliseconds(2);
}

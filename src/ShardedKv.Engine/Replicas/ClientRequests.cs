using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Passes clients' requests and the group's own commands to <see cref="RaftDriver"/>, and translates the tags
/// in its effects back into the origins that wait for them.</summary>
internal sealed class ClientRequests<TOrigin>
{
    private static readonly Busy Closed = new(TimeSpan.FromMilliseconds(250));

    private readonly RaftDriver driver;
    private readonly GroupNodes nodes;
    private readonly Queue<DriverEffect> ownEffects = [];
    private readonly WaitingProposals<TOrigin> proposals = new();
    private readonly PendingReads<TOrigin> reads;
    private bool refusesWrites;

    public ClientRequests(RaftDriver driver, GroupNodes nodes)
    {
        this.driver = driver;
        this.nodes = nodes;
        reads = new PendingReads<TOrigin>(driver, ownEffects);
    }

    /// <summary>The number of reads and proposals that have no outcome yet.</summary>
    public int Waiting => proposals.Count + reads.Count;

    /// <summary>While this is on, no write of a client enters the log. A cut waits until the whole log is committed, so
    /// it then has every write that this replica will ever acknowledge.</summary>
    public void RefuseWrites(bool isOn)
    {
        if (isOn && !refusesWrites)
        {
            driver.RefuseBuffered();
        }

        refusesWrites = isOn;
    }

    public void Write(TOrigin origin, ReadOnlyMemory<byte> command)
    {
        if (refusesWrites)
        {
            Refuse(origin, Closed);
        }
        else if (nodes.RefusalOf(command) is { } refusal)
        {
            Refuse(origin, refusal);
        }
        else
        {
            driver.Submit(proposals.Add(origin), command);
        }
    }

    public void Refuse(TOrigin origin, KvReply reply) =>
        ownEffects.Enqueue(new AnswerRequests<TOrigin>([origin], reply));

    /// <summary>Returns the clients whose writes are in an uncommitted entry.</summary>
    public IEnumerable<TOrigin> WaitingFor(LogPosition entry) => proposals.Clients(driver.ProposedAt(entry));

    /// <summary>Proposes a command of the group itself. If it is refused or its outcome is unknown, a
    /// <see cref="ProposalLost"/> effect follows.</summary>
    public ProposalTag Propose(ReadOnlyMemory<byte> command)
    {
        var tag = proposals.Add();
        driver.Submit(tag, command, isOwn: true);
        return tag;
    }

    /// <returns>The decoded read, or null if the bytes are not a valid read. The request has then been
    /// refused.</returns>
    public KvRequest? Decode(TOrigin origin, ReadOnlyMemory<byte> request)
    {
        var read = PendingReads<TOrigin>.Decode(request);
        if (read is null)
        {
            Refuse(origin, Rejections.NoRead);
        }

        return read;
    }

    /// <param name="read">A result of <see cref="Decode"/>.</param>
    public void Read(TOrigin origin, KvRequest read, MonotonicTime now)
    {
        // A new replica is still replaying its group's history, and could report long-existing keys as absent.
        if (read is { ReadAt.AnyReplica: true, MayBeHeld: false } && driver.IsJoining)
        {
            Refuse(origin, Refusals.Reply(RefusalKind.NotLeader, nodes.NodeOf(driver.Status.Leader)));
        }
        else
        {
            reads.Ask(new KeyRead<TOrigin>(origin, read), ReadMode.Of(read.ReadAt!), now);
        }
    }

    public void Read(StateRead read, MonotonicTime now) => reads.Ask(read, now);

    public bool CheckLeaseOrRetry(ReadKeys<TOrigin> values, MonotonicTime now)
    {
        if (values.Lease is not { } term || driver.HoldsLease(term, now))
        {
            return true;
        }

        foreach (var read in values.Reads)
        {
            reads.Ask(read, ReadMode.Linearizable, now);
        }

        return false;
    }

    public bool TryNextEffect([NotNullWhen(true)] out DriverEffect? effect)
    {
        while (ownEffects.TryDequeue(out effect) || driver.TryNextEffect(out effect))
        {
            effect = effect switch
            {
                Apply apply => proposals.Committed(apply),
                ServeReads serve => reads.Confirmed(serve.Tags, lease: null),
                ServeLeaseReads serve => reads.Confirmed(serve.Tags, serve.Term),
                RefuseProposals refuse =>
                    Answer(proposals.Refused(refuse.Tags, ownEffects), refuse.Kind, refuse.LeaderHint),
                RefuseReads refuse => Answer(reads.Refused(refuse), refuse.Kind, refuse.LeaderHint),
                _ => effect,
            };
            if (effect is not null)
            {
                return true;
            }
        }

        return false;
    }

    private AnswerRequests<TOrigin>? Answer(ImmutableArray<TOrigin> clients, RefusalKind refusal, ReplicaId? leader) =>
        clients.IsEmpty ? null : new AnswerRequests<TOrigin>(clients, Refusals.Reply(refusal, nodes.NodeOf(leader)));
}

/// <summary>Reports that one of the group's own commands was refused, or that its outcome is unknown.
/// <see cref="GroupReplica{TOrigin}"/> handles this effect itself.</summary>
internal sealed record ProposalLost(ProposalTag Tag) : DriverEffect;

using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Engine.Replicas;

/// <summary>Warms up the JIT for a leader's code. It elects a replica of a dummy group in memory, and runs writes and
/// reads through it.</summary>
/// <remarks>.NET compiles each method when it first runs. Without the warm-up, a newly started node would compile
/// several hundred methods when it first takes over a group, while that group's clients wait.</remarks>
internal static class LeaderWarmUp
{
    private const int Rounds = 5;

    private static readonly ReplicaId Self = new(1);
    private static readonly ReplicaId Follower = new(2);

    /// <param name="client">The origin of the dummy requests. It receives no replies.</param>
    /// <param name="cluster">The cluster's metadata, which must contain a configuration.</param>
    /// <returns>The number of entries that were committed.</returns>
    public static int Run<TOrigin>(TOrigin client, MetaState cluster, ReplicaOptions raft, GroupReplicaOptions options)
        where TOrigin : notnull
    {
        var configuration = cluster.LastConfiguration();
        var group = configuration.Shards[0].Group;
        var view = new HandOffView(group, configuration, [], [], [], []);
        var members = Membership.Of(Self, Follower, new ReplicaId(3));
        var driver = new RaftReplay(Self, members).Finish(StoreState.Empty, raft with { Self = Self }, seed: 1);
        var replica = new GroupReplica<TOrigin>(group, driver, view, options);
        replica.SetLocations(
            members.Voters.ToImmutableSortedDictionary(voter => voter, voter => new NodeName($"rehearsal-{voter}")));
        replica.Update(cluster);
        replica.Tick(new LogTime(1));
        replica.Campaign();
        var committed = CarryOut(replica, view);
        for (var round = 1; round <= Rounds; round++)
        {
            replica.SetTime(new MonotonicTime(round * (long)options.TickInterval.TotalMilliseconds));
            replica.Write(client, new byte[] { 1 });
            replica.Read(client, RequestCodec.Encode(new Get(Core.Keys.Key.FromText("rehearsal"))));
            replica.Tick(new LogTime(round));
            committed += CarryOut(replica, view);
        }

        return committed;
    }

    /// <summary>Performs the effects as if the journal, the store and one follower all answered at once.</summary>
    private static int CarryOut<TOrigin>(GroupReplica<TOrigin> replica, HandOffView view)
        where TOrigin : notnull
    {
        var applied = 0;
        while (replica.TryNextEffect(out var effect))
        {
            switch (effect)
            {
                case WriteJournal write:
                    replica.JournalWritten(write.Token);
                    break;
                case ApplyEntry<TOrigin> apply:
                    applied++;
                    replica.Applied(apply.Entry.Index, view);
                    break;
                case Send { Message: { To: var to } message } when to == Follower && Answer(message) is { } answer:
                    replica.Receive(answer);
                    break;
                default:
                    break;
            }
        }

        return applied;
    }

    private static Message? Answer(Message message) => message switch
    {
        RequestPreVote => new PreVoteReply(true) { From = Follower, To = Self, Term = message.Term },
        RequestVote => new VoteReply(true) { From = Follower, To = Self, Term = message.Term },
        AppendEntries append =>
            new AppendAccepted(append.Last, append.ReadRound) { From = Follower, To = Self, Term = message.Term },
        _ => null,
    };
}

using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using ShardedKv.Core.Keys;

namespace ShardedKv.Cluster.Allocation;

using Allocations = IImmutableDictionary<IActorRef, IImmutableList<string>>;

/// <summary>Asks <see cref="FirstHomes"/> and <see cref="EntityMoves"/> for sharding's coordinator, which runs on one node at a time and calls from its own thread. Where they see no reason
/// for one place or another, the strategy decides that the application has without them.</summary>
internal sealed class NearStoreAllocation(StoreView store, KvEntityOptions options, string? role, IShardAllocationStrategy otherwise) : IActorSystemDependentAllocationStrategy
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(100);

    private readonly FirstHomes _homes = new();
    private readonly EntityMoves _moves = new(options.StableFor, options.MovesMax);
    private Akka.Cluster.Cluster? _cluster;

    // Who waits for a region sees it once it has come and anybody asks for anything.
    private volatile Allocations _regions = ImmutableDictionary<IActorRef, IImmutableList<string>>.Empty;

    public void Start(ActorSystem system)
    {
        _cluster = Akka.Cluster.Cluster.Get(system);
        (otherwise as IActorSystemDependentAllocationStrategy)?.Start(system);
    }

    public async Task<IActorRef> AllocateShard(IActorRef requester, string shardId, Allocations currentShardAllocations)
    {
        _regions = currentShardAllocations;
        while (true)
        {
            var regions = _regions;
            switch (HomeOf(shardId, regions))
            {
                case Home.At home:
                    return regions.Keys.First(region => AddressOf(region) == home.Address);
                case Home.Anywhere:
                    return await otherwise.AllocateShard(requester, shardId, regions).ConfigureAwait(false);
                default:
                    await Task.Delay(LookInterval).ConfigureAwait(false);
                    break;
            }
        }
    }

    public Task<IImmutableSet<string>> Rebalance(Allocations currentShardAllocations, IImmutableSet<string> rebalanceInProgress)
    {
        var nodes = NodesWith(currentShardAllocations);
        lock (_homes)
        {
            _homes.Look(nodes);
        }

        var placement = store.Placement();
        if (!Beside.IsData(placement, nodes))
        {
            return otherwise.Rebalance(currentShardAllocations, rebalanceInProgress);
        }

        var round = _moves.Next(placement, nodes, [.. rebalanceInProgress.Select(ShardOf).OfType<ShardId>()], Now());
        foreach (var leader in round.Leaders)
        {
            store.MoveLeader(leader.Group, leader.From, leader.To);
        }

        return Task.FromResult<IImmutableSet<string>>(round.Entities.Select(NameOf).ToImmutableHashSet());
    }

    /// <summary>Of a shard in sharding.</summary>
    public static string NameOf(ShardId shard) => shard.Value.ToString(CultureInfo.InvariantCulture);

    /// <returns>Null: it is none of the store's. The application had its entities in other shards before, and the coordinator still knows them.</returns>
    private static ShardId? ShardOf(string name) => int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var shard) ? new ShardId(shard) : null;

    private static TimeSpan Now() => TimeSpan.FromMilliseconds(Environment.TickCount64);

    private Home HomeOf(string name, Allocations regions)
    {
        if (ShardOf(name) is not { } shard)
        {
            return Home.Anywhere.Instance;
        }

        lock (_homes)
        {
            return _homes.Of(shard, store.Placement(), store.NewestLeader, NodesWith(regions), Now(), store.IsStopping);
        }
    }

    private Address AddressOf(IActorRef region) => region.Path.Address.HasLocalScope ? _cluster!.SelfAddress : region.Path.Address;

    private Dictionary<Address, EntityNode> NodesWith(Allocations regions)
    {
        var state = _cluster!.State;

        // After a quick restart the region before it is known for a while, too.
        var shards = regions.ToLookup(region => AddressOf(region.Key), region => region.Value.Select(ShardOf).OfType<ShardId>());
        return state.Members.Select(member => new EntityNode(
            member.Address,
            string.IsNullOrEmpty(role) || member.HasRole(role),
            state.Unreachable.Contains(member) ? Standing.Away : StandingOf(member.Status),
            member.AppVersion,
            shards.Contains(member.Address) ? [.. shards[member.Address].SelectMany(held => held)] : null)).ToDictionary(node => node.Address);
    }

    private static Standing StandingOf(MemberStatus status) => status switch
    {
        MemberStatus.Up => Standing.Staying,
        MemberStatus.Joining or MemberStatus.WeaklyUp => Standing.Coming,
        _ => Standing.Going,
    };
}

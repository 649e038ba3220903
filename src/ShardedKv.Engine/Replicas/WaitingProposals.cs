using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ShardedKv.Core.Life;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Who waits for the proposals that a replica has under way, until the one outcome of each.</summary>
internal sealed class WaitingProposals<TOrigin>
{
    private readonly Dictionary<ProposalTag, (TOrigin? Origin, bool IsClient)> waiting = [];
    private long tags;

    public int Count => waiting.Count;

    /// <summary>A client's.</summary>
    public ProposalTag Add(TOrigin origin) => Add(origin, isClient: true);

    /// <summary>The group's own.</summary>
    public ProposalTag Add() => Add(default, isClient: false);

    /// <summary>The clients among them, which go on waiting.</summary>
    public IEnumerable<TOrigin> Clients(ImmutableArray<ProposalTag> tags) =>
        tags.Select(tag => waiting.GetValueOrDefault(tag)).Where(proposal => proposal.IsClient).Select(proposal => proposal.Origin!);

    public ApplyEntry<TOrigin> Committed(Apply apply)
    {
        if (apply.Origins.IsEmpty)
        {
            return new ApplyEntry<TOrigin>(apply.Entry, [], []);
        }

        var origins = new TOrigin?[apply.Origins.Length];
        for (var i = 0; i < origins.Length; i++)
        {
            origins[i] = Remove(apply.Origins[i]).Origin;
        }

        return new ApplyEntry<TOrigin>(apply.Entry, apply.Origins, ImmutableCollectionsMarshal.AsImmutableArray(origins));
    }

    /// <param name="told">Hears of the group's own.</param>
    /// <returns>The clients among them.</returns>
    public ImmutableArray<TOrigin> Refused(ImmutableArray<ProposalTag> refused, Queue<LifeEffect> told)
    {
        var clients = ImmutableArray.CreateBuilder<TOrigin>(refused.Length);
        foreach (var tag in refused)
        {
            if (Remove(tag) is (var origin, true))
            {
                clients.Add(origin!);
            }
            else
            {
                told.Enqueue(new ProposalLost(tag));
            }
        }

        return clients.DrainToImmutable();
    }

    private ProposalTag Add(TOrigin? origin, bool isClient)
    {
        var tag = new ProposalTag(++tags);
        waiting.Add(tag, (origin, isClient));
        return tag;
    }

    private (TOrigin? Origin, bool IsClient) Remove(ProposalTag tag)
    {
        Invariant.Holds(waiting.Remove(tag, out var proposal), "a proposal completes only once");
        return proposal;
    }
}

using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Assigns tags to a replica's proposals, and remembers who waits for each until it is committed or
/// refused.</summary>
internal sealed class WaitingProposals<TOrigin>
{
    private readonly Dictionary<ProposalTag, (TOrigin? Origin, bool IsClient)> waiting = [];
    private long tags;

    public int Count => waiting.Count;

    /// <summary>Registers a client's proposal.</summary>
    public ProposalTag Add(TOrigin origin) => Add(origin, isClient: true);

    /// <summary>Registers a proposal of the group itself.</summary>
    public ProposalTag Add() => Add(default, isClient: false);

    /// <summary>Returns the clients that wait for these proposals, without removing them.</summary>
    public IEnumerable<TOrigin> Clients(ImmutableArray<ProposalTag> tags) =>
        tags.Select(tag => waiting.GetValueOrDefault(tag)).Where(proposal => proposal.IsClient)
            .Select(proposal => proposal.Origin!);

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

        return new ApplyEntry<TOrigin>(
            apply.Entry, apply.Origins, ImmutableCollectionsMarshal.AsImmutableArray(origins));
    }

    /// <summary>Removes refused proposals.</summary>
    /// <param name="told">Receives a <see cref="ProposalLost"/> for each of the group's own proposals.</param>
    /// <returns>The clients that waited for the others.</returns>
    public ImmutableArray<TOrigin> Refused(ImmutableArray<ProposalTag> refused, Queue<DriverEffect> told)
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

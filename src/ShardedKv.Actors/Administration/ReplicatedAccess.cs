using System.Buffers.Binary;
using System.Text.Json;
using Akka.Actor;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Security;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Actors.Administration;

/// <summary>One version of the cluster's users, roles and tokens.</summary>
internal readonly record struct StoredAccess(long Version, ReadOnlyMemory<byte> Content);

internal enum ReplaceOutcome
{
    Unknown,
    Applied,
    Conflict,
}

/// <summary>Reads and replaces the meta group's <see cref="AccessRecord"/>. Any thread.</summary>
internal sealed class ReplicatedAccess
{
    private static readonly TimeSpan ProposeAgain = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a change waits for each node to confirm it.</summary>
    private static readonly TimeSpan SpreadTimeMax = TimeSpan.FromSeconds(2);

    private readonly ShardedKvExtension _extension;
    private readonly IActorRef _node;
    private readonly NodeCalls _calls;

    public ReplicatedAccess(ShardedKvExtension extension, IActorRef node, KnownAccess known, NodeCalls calls)
    {
        (_extension, _node, Known, _calls) = (extension, node, known, calls);
        calls.Handle(NodeCallKind.AwaitAccess, async version =>
            await known.WaitForAsync(BinaryPrimitives.ReadInt64BigEndian(version.Span), SpreadTimeMax)
                .ConfigureAwait(false)
                ? []
                : throw new TimeoutException("it has not received the change yet"));
        calls.Handle(NodeCallKind.TimeOfDay, _ =>
            Task.FromResult(JsonSerializer.SerializeToUtf8Bytes(TimeProvider.System.GetUtcNow())));
    }

    public KnownAccess Known { get; }

    /// <summary>The node's own copy; null until it knows its cluster.</summary>
    public StoredAccess? Current => Known.State is { } state ? Of(state) : null;

    /// <summary>The nodes that have registered an HTTP address.</summary>
    public IEnumerable<NodeRecord> HttpNodes =>
        Known.State?.Nodes.Values.Where(node => node.HttpAddress.Length > 0) ?? [];

    /// <returns>The newest version, or null if no leader of the meta group confirms one in time.</returns>
    public async Task<StoredAccess?> ConfirmAsync(TimeSpan wait)
    {
        try
        {
            var answer = await _extension.ConfirmedMetaAsync(wait).ConfigureAwait(false);
            return answer is MetaConfirmation.Confirmed confirmed ? Of(confirmed.State) : null;
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    /// <param name="change">Makes the next content from the newest. It is called again if another change comes first.
    /// </param>
    /// <param name="began">The timestamp from which the deadline counts.</param>
    /// <returns>The version that has the change, if it was applied. After a conflict, nothing was changed.</returns>
    public async Task<(ReplaceOutcome Outcome, long Version)> ChangeAsync(
        Func<StoredAccess, Task<byte[]>> change, long began, TimeSpan deadline)
    {
        while (deadline - TimeProvider.System.GetElapsedTime(began) is { Ticks: > 0 } left
            && await ConfirmAsync(left).ConfigureAwait(false) is { } newest)
        {
            var next = await change(newest).ConfigureAwait(false);
            var outcome = await ReplaceAsync(newest.Version, next, deadline).ConfigureAwait(false);
            if (outcome != ReplaceOutcome.Conflict)
            {
                return (outcome, newest.Version + 1);
            }
        }

        return (ReplaceOutcome.Conflict, 0);
    }

    public async Task<ReplaceOutcome> ReplaceAsync(long expected, byte[] content, TimeSpan wait)
    {
        var change = new ReplaceAccess(new RequestId(Guid.NewGuid()), expected, content);
        var began = TimeProvider.System.GetTimestamp();
        do
        {
            _node.Tell(change, ActorRefs.NoSender);
        }
        while (!await Known.WaitForAsync(expected + 1, ProposeAgain).ConfigureAwait(false)
            && TimeProvider.System.GetElapsedTime(began) < wait);

        return Known.State?.Access.OutcomeOf(change) switch
        {
            AccessOutcome.Applied => ReplaceOutcome.Applied,
            AccessOutcome.Conflict => ReplaceOutcome.Conflict,
            _ => ReplaceOutcome.Unknown,
        };
    }

    /// <summary>Waits until every node has this version, so that a new token works, and a revoked one fails, wherever
    /// it is sent next.</summary>
    /// <returns>The nodes that did not confirm it in time.</returns>
    public async Task<string[]> SpreadAsync(long version)
    {
        var question = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(question, version);
        var silent = await Task.WhenAll((Known.State?.Nodes.Keys ?? []).Select(AskAsync)).ConfigureAwait(false);
        return [.. silent.OfType<string>()];

        async Task<string?> AskAsync(NodeName node)
        {
            try
            {
                var wait = _calls.TimeoutAmongAll(node, SpreadTimeMax);
                await _calls.CallAsync(node, NodeCallKind.AwaitAccess, question, wait, CancellationToken.None)
                    .ConfigureAwait(false);
                return null;
            }
            catch (NodeCallException)
            {
                return node.Value;
            }
        }
    }

    /// <returns>The time of day on each voting node; null for a node that does not answer, or is too old to know the
    /// call.</returns>
    public Task<DateTimeOffset?[]> ReadClocksAsync() =>
        Task.WhenAll((Known.State?.VotingNodes.Keys ?? []).Select(node => ClusterClock.ReadAsync(_calls, node)));

    private static StoredAccess Of(MetaState state) => new(state.Access.Version, state.Access.Content);
}

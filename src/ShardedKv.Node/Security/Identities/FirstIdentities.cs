using ShardedKv.Actors;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Security.Identities;

/// <summary>Holds requests back at a node that has just started, until it knows whether they need a login.</summary>
/// <remarks>The node's saved copy lacks what has changed while it was down. It asks the meta group for the newest one,
/// but only for a short time, because data groups must serve without the meta group.</remarks>
internal sealed class FirstIdentities
{
    private static readonly TimeSpan ConfirmationTimeMax = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(20);

    private readonly ShardedKvExtension _node;
    private readonly Task _confirmation;

    public FirstIdentities(ShardedKvExtension node)
    {
        _node = node;
        _confirmation = ConfirmAsync();
    }

    public bool AreKnown => _confirmation.IsCompleted && _node.Access.Current is not null;

    /// <param name="alwaysRequiresLogin">The node's own setting.</param>
    /// <exception cref="RefusalException">They are not known by the request's deadline.</exception>
    public async Task WaitAsync(RequestTarget target, bool alwaysRequiresLogin)
    {
        // Operators need the status to see why a node does not find its cluster. The node's actor has read its saved
        // copy by the time that it answers anything.
        if (!alwaysRequiresLogin && ShowsNoData(target.Route))
        {
            await ((Task)_node.MetaAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return;
        }

        var began = TimeProvider.System.GetTimestamp();
        var deadline = target.Timeout ?? _node.Settings.Region.Deadline;
        while (!AreKnown)
        {
            var refusal = target.Route.Rule == RouteRule.Keys ? _node.Refusal : null;
            if (refusal is not null || TimeProvider.System.GetElapsedTime(began) >= deadline)
            {
                var cause = _node.StartWait.Reason is { } reason ? $" ({reason})" : "";
                throw new RefusalException(ReplyProblems.Of(new Unavailable(
                    refusal ?? $"The node has not heard from its cluster yet{cause}; this attempt did nothing.")));
            }

            await Task.Delay(LookAgain).ConfigureAwait(false);
        }
    }

    private static bool ShowsNoData(HttpRoute route) =>
        route is { Method: "GET", Rule: RouteRule.Monitor or RouteRule.LoggedIn or RouteRule.Public };

    private async Task ConfirmAsync()
    {
        await Task.WhenAny(_node.NodesFound, _node.Ended).ConfigureAwait(false);
        if (await _node.Access.ConfirmAsync(ConfirmationTimeMax).ConfigureAwait(false) is { } newest)
        {
            await _node.Access.Known.WaitForAsync(newest.Version, ConfirmationTimeMax).ConfigureAwait(false);
        }
    }
}

using System.Security.Cryptography;
using ShardedKv.Actors.Administration;
using ShardedKv.Core.Security;
using ShardedKv.Http.Problems;

namespace ShardedKv.Node.Security.Identities;

/// <summary>This node's copy of the users and roles, and the way to change them in the meta group.</summary>
/// <param name="deadline">How long a change waits for the meta group.</param>
internal sealed class ClusterIdentities(ReplicatedAccess access, SecuritySettings settings, TimeSpan deadline)
{
    /// <summary>Changes that may wait for their turn at this node.</summary>
    private const int WaitingMax = 256;

    private static readonly TimeSpan ConfirmationTimeMax = TimeSpan.FromSeconds(3);

    private static readonly Problem NoLeader = ReplyProblems.NotServing(
        "The meta group did not take the change in time, so nothing was changed. Existing logins keep working.");

    private static readonly Problem Undecided = new(
        ProblemTypes.OutcomeUnknown,
        "The meta group did not confirm the change in time. It may still take effect; check before you repeat it.");

    private readonly AccessKeeper _keeper = new(TimeProvider.System, settings.SessionLifetime, access.ReadClocksAsync);
    private readonly Lock _decoding = new();
    private volatile AccessDirectory _current = new(0, AccessState.Empty, settings.RequiresLogin);
    private Task _lastChange = Task.CompletedTask;
    private int _waiting;

    /// <summary>It is empty while the node does not know its cluster.</summary>
    public AccessDirectory Current
    {
        get
        {
            if (access.Current is { } stored && stored.Version != _current.Version)
            {
                Decode();
            }

            return _current;
        }
    }

    /// <param name="change">Makes the next state from the newest. It is called again if another change comes first.
    /// </param>
    /// <returns>The nodes that did not confirm that they enforce the change.</returns>
    /// <exception cref="RefusalException">The change is refused, or its outcome is unknown.</exception>
    public async Task<string[]> ChangeAsync(Func<AccessState, AccessState> change)
    {
        long version;
        var began = TimeProvider.System.GetTimestamp();
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            if (Interlocked.Increment(ref _waiting) > WaitingMax)
            {
                throw new RefusalException(NoLeader);
            }

            // The changes of one node take turns, because all but one of them would conflict.
            await Interlocked.Exchange(ref _lastChange, done.Task).ConfigureAwait(false);
            version = await StoreAsync(change, began).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
            done.SetResult();
        }

        return await access.SpreadAsync(version).ConfigureAwait(false);
    }

    /// <returns>Null if the meta group does not confirm it in time.</returns>
    public async Task<AccessState?> NewestAsync() =>
        await access.ConfirmAsync(ConfirmationTimeMax).ConfigureAwait(false) is { } newest
            ? AccessState.Decode(newest.Content)
            : null;

    /// <summary>The state that a change would begin with.</summary>
    /// <exception cref="RefusalException">No change can be made now.</exception>
    public async Task<AccessState> ChangeableAsync() =>
        Changeable(await access.ConfirmAsync(deadline).ConfigureAwait(false) ?? throw new RefusalException(NoLeader));

    private static AccessState Changeable(StoredAccess newest)
    {
        var state = AccessState.Decode(newest.Content);
        return state.SigningKey.Length == 0
            ? state with { SigningKey = RandomNumberGenerator.GetBytes(AccessState.SigningKeyBytes) }
            : state;
    }

    /// <returns>The version that has the change.</returns>
    private async Task<long> StoreAsync(Func<AccessState, AccessState> change, long began)
    {
        var (outcome, version) = await access.ChangeAsync(
            async newest => (await _keeper.ApplyAsync(Changeable(newest), change).ConfigureAwait(false)).Encode(),
            began,
            deadline).ConfigureAwait(false);
        return outcome == ReplaceOutcome.Applied
            ? version
            : throw new RefusalException(outcome == ReplaceOutcome.Unknown ? Undecided : NoLeader);
    }

    private void Decode()
    {
        lock (_decoding)
        {
            if (access.Current is { } stored && stored.Version != _current.Version)
            {
                _current = new(stored.Version, AccessState.Decode(stored.Content), settings.RequiresLogin);
            }
        }
    }
}

using System.Text;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv;

/// <summary>Elects one leader among several processes.</summary>
/// <remarks>
/// An election uses the lock and the key with its name. The key holds the leader's fencing number and its name, with a
/// space between them, so that the name of a leader that has crashed is not taken for that of the next one.
/// </remarks>
public static class KvElections
{
    /// <summary>
    /// Stands for election, and runs <paramref name="lead"/> whenever this caller is the leader. If the leadership is
    /// lost, it stands again. It resigns and ends when <paramref name="lead"/> ends for another reason.
    /// </summary>
    /// <param name="election">The same name for all candidates.</param>
    /// <param name="candidate">This caller's name or address, which <see cref="GetLeaderAsync"/> returns.</param>
    /// <param name="lead">
    /// Gets a view of the store that a deposed leader cannot write through (<see cref="KvViews.WithLock"/>), and a
    /// token that is cancelled when the leadership is lost or <paramref name="cancellation"/> is cancelled.
    /// </param>
    /// <param name="lasts">How long the others wait after the leader has crashed. Null means 15 s.</param>
    /// <exception cref="OperationCanceledException">
    /// <paramref name="cancellation"/> was cancelled. The caller has resigned.
    /// </exception>
    public static async Task LeadAsync(
        this IKvStore store,
        string election,
        string candidate,
        Func<KvStore, CancellationToken, Task> lead,
        TimeSpan? lasts = null,
        CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(candidate);
        ArgumentNullException.ThrowIfNull(lead);
        var retries = new RetryLoop(RetryPolicy.Restart);
        while (true)
        {
            var held = await store.LockAsync(election, lasts ?? KvStoreLocks.Usual, cancellation).ConfigureAwait(false);
            await using (held.ConfigureAwait(false))
            {
                if (await TryLeadAsync(store.WithLock(held), held, election, candidate, lead, cancellation)
                    .ConfigureAwait(false))
                {
                    return;
                }
            }

            await retries.PauseAsync(null, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Finds the current leader. It can have been replaced by the time that you use the answer.</summary>
    /// <returns>The leader's name, or null if there is none or it has not announced itself yet.</returns>
    public static async Task<string?> GetLeaderAsync(
        this IKvStore store, string election, CancellationToken cancellation = default)
    {
        var (view, name) = (KvStore.LinearizableOf(store), TextKeys.Of(election));
        if (await view.SendAsync(new GetLock(name), cancellation).ConfigureAwait(false) is not LockTaken taken)
        {
            return null;
        }

        var found = await view.ReadAsync(name, cancellation).ConfigureAwait(false);
        return found is not null && Encoding.UTF8.GetString(found.Value.Span).Split(' ', 2) is [var number, var leader]
            && long.TryParse(number, out var announced) && announced >= taken.By.Number
                ? leader
                : null;
    }

    /// <returns>False if the caller has to stand again.</returns>
    private static async Task<bool> TryLeadAsync(
        KvStore fenced,
        HeldLock held,
        string election,
        string candidate,
        Func<KvStore, CancellationToken, Task> lead,
        CancellationToken cancellation)
    {
        using var term = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, cancellation);
        var isAnnounced = false;
        try
        {
            await fenced.PutAsync(election, $"{held.Token.Number} {candidate}", term.Token).ConfigureAwait(false);
            isAnnounced = true;
            await lead(fenced, term.Token).ConfigureAwait(false);
            return !term.IsCancellationRequested;
        }
        catch (OperationCanceledException) when (term.IsCancellationRequested)
        {
            return false;
        }
        catch (KvRejectedException refusal) when (refusal.Reason == RejectReason.LockLost)
        {
            return false;
        }
        catch (Exception failure) when (failure is KvUnavailableException or KvOutcomeUnknownException
            && (!isAnnounced || held.Lost.IsCancellationRequested))
        {
            return false;
        }
    }
}

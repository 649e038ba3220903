using ShardedKv.Engine.Meta;

namespace ShardedKv.Actors.Security;

/// <summary>Passes the meta group's state to the code that checks logins or reads clocks. Any thread.</summary>
internal sealed class KnownAccess
{
    private volatile TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile MetaState? _state;

    /// <summary>Null until the node knows its cluster.</summary>
    public MetaState? State => _state;

    /// <summary>Only the actor of the node or client calls this.</summary>
    public void Update(MetaState state)
    {
        var waiting = _next;
        _state = state;
        _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
        waiting.SetResult();
    }

    /// <returns>False if the node does not have this version of the access record in time.</returns>
    public async Task<bool> WaitForAsync(long version, TimeSpan wait)
    {
        using var timeout = new CancellationTokenSource(wait);

        // The signal is read before the state, so that no change between the two is missed.
        for (var next = _next.Task; !(State?.Access.Version >= version); next = _next.Task)
        {
            if (timeout.IsCancellationRequested)
            {
                return false;
            }

            await next.WaitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return true;
    }
}

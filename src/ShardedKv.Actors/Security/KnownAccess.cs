using ShardedKv.Core.Meta;

namespace ShardedKv.Actors.Security;

/// <summary>Passes the meta group's state from the node actor to the code that checks logins. Any thread.</summary>
internal sealed class KnownAccess
{
    private volatile TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile MetaState? _state;
    private volatile Func<string?>? _warning;

    /// <summary>Null until the node knows its cluster.</summary>
    public MetaState? State => _state;

    /// <summary>Completes when <see cref="State"/> changes. Read it before the state.</summary>
    public Task Next => _next.Task;

    /// <summary>What the node's status says about ports that are not protected; null if all is well.</summary>
    public string? Warning => _warning?.Invoke();

    public void WarnWith(Func<string?> warning) => _warning = warning;

    /// <summary>Only the node actor calls this.</summary>
    public void Follow(MetaState state)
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
        for (var next = Next; !(State?.Access.Version >= version); next = Next)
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

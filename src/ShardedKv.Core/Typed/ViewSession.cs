using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Typed;

/// <summary>The session token that a view and the views made from it share. Thread-safe.</summary>
internal sealed class ViewSession(SessionToken start)
{
    private readonly Lock _lock = new();
    private volatile SessionToken _token = start;

    public SessionToken Token => _token;

    public void Add(KvReply reply)
    {
        lock (_lock)
        {
            // A change that a watch has reported must not be missing from a later read.
            _token = reply is Watched watched ? _token.Including(watched.Next) : _token.After(reply);
        }
    }
}

namespace ShardedKv.Core.Groups;

/// <summary>
/// The base type that <see cref="Requests.KvReply"/> shares with the store's internal replies. Applications only need
/// <see cref="Requests.KvReply"/>.
/// </summary>
public abstract record GroupReply
{
    private protected GroupReply()
    {
    }
}

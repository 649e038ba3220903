namespace ShardedKv.Core.Requests;

internal readonly record struct SessionId(Guid Value)
{
    public override string ToString() => Value.ToString("n");
}

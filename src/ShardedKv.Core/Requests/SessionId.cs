namespace ShardedKv.Core.Sessions;

[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct SessionId(Guid Value)
{
    public override string ToString() => Value.ToString("n");
}

namespace ShardedKv.Hosting;

/// <summary>Tells the code between a host's <c>Build()</c> and <c>Run()</c> from that of the running host.</summary>
internal sealed class HostStart
{
    private volatile bool _hasBegun;

    public bool HasBegun => _hasBegun;

    public void Begin() => _hasBegun = true;
}

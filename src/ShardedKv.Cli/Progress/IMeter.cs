namespace ShardedKv.Cli.Progress;

/// <summary>Any thread may call.</summary>
internal interface IMeter
{
    void Add(long done);

    /// <summary>Sets it, for work that is found while it is done.</summary>
    void Total(long total);
}

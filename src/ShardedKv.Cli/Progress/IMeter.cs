namespace ShardedKv.Cli.Progress;

/// <summary>Any thread may call.</summary>
internal interface IMeter
{
    void Add(long done);

    /// <summary>Sets it, for work that is found while it is done.</summary>
    void Total(long total);

    /// <summary>Shows a remark beside the figures from now on. Null removes it. The remark replaces the time left,
    /// because it says what the work waits for, which the figures cannot predict.</summary>
    void Remark(string? text);
}

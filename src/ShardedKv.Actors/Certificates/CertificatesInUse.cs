namespace ShardedKv.Actors.Certificates;

/// <summary>All certificates of a node, for its health, status and metrics. Any thread may read.</summary>
internal sealed class CertificatesInUse
{
    private volatile CertificateFiles[] _all = [];

    public int Count => _all.Length;

    /// <summary>Null if no certificate needs attention.</summary>
    public string? Warning =>
        string.Join("; ", _all.Select(files => files.Warning).OfType<string>()) is { Length: > 0 } all ? all : null;

    /// <summary>There must be at least one certificate.</summary>
    public DateTimeOffset FirstExpiry => _all.Min(files => files.Current.Expiry.At);

    /// <summary>Reads all files again, without waiting for their next regular check.</summary>
    public void Refresh() => Array.ForEach(_all, files => files.Refresh());

    /// <summary>Only the code that starts the node calls this.</summary>
    public void Add(CertificateFiles files) => _all = [.. _all, files];
}

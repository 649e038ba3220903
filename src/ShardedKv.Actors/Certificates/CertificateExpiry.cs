namespace ShardedKv.Actors.Certificates;

/// <summary>When the first certificate expires among a node's own, its intermediates and its authority.</summary>
/// <param name="Certificate">Which one that is, in words.</param>
internal sealed record CertificateExpiry(string Certificate, DateTimeOffset At)
{
    public CertificatePurpose Purpose { get; init; } = CertificatePurpose.Node;

    /// <param name="notice">How long before the expiry the warning begins.</param>
    /// <returns>Null while there is more time left.</returns>
    public string? Warning(DateTimeOffset now, TimeSpan notice) => (At - now) switch
    {
        var left when left > notice => null,
        var left when left > TimeSpan.Zero => $"{Certificate} expires in {InWords(left)}, at {At:u}; renew it",
        _ => $"{Certificate} expired at {At:u}, so new {Purpose.Connections} fail; renew it",
    };

    private static string InWords(TimeSpan left) =>
        left.TotalDays >= 2 ? $"{left.Days} days"
        : left.TotalHours >= 2 ? $"{(int)left.TotalHours} hours"
        : "less than two hours";
}

namespace ShardedKv.Http.Routes;

/// <summary>The names of the headers that the store uses and that ASP.NET Core has no property for.</summary>
internal static class StoreHeaders
{
    public const string ContentDigest = "Content-Digest";
    public const string ExpiresIn = "Expires-In";
    public const string ExportRelayed = "Export-Relayed";
    public const string ExportSummary = "Export-Summary";
    public const string IdempotencyKey = "Idempotency-Key";
    public const string LastEventId = "Last-Event-ID";
    public const string LockLabel = "Lock-Label";
    public const string LockToken = "Lock-Token";
    public const string Object = "Object";
    public const string Prefer = "Prefer";

    /// <summary>The preference of RFC 7240 that stands for <c>Transaction.OutcomeOnly</c>.</summary>
    public const string ReturnMinimal = "return=minimal";

    public const string ReprDigest = "Repr-Digest";
    public const string RequestedWith = "X-Requested-With";
    public const string SessionToken = "Session-Token";
    public const string UpdateTurn = "Update-Turn";
    public const string WriteNumber = "Write-Number";
    public const string XAccelBuffering = "X-Accel-Buffering";
}

namespace ShardedKv.Http.Routes;

/// <summary>The headers of responses.</summary>
/// <remarks>OpenAPI names each one after its field.</remarks>
internal static class ResponseHeaders
{
    public static readonly Parameter SessionToken = new(
        Place.Header, StoreHeaders.SessionToken, ValueForms.Token,
        "Records what the client has seen, including this response. Send it with the next request.");

    public static readonly Parameter ETag = new(
        Place.Header, "ETag", ValueForms.Text with { Pattern = "^\"[0-9]+\"$" },
        "The value's revision, a quoted number that increases with each write.")
    {
        Example = "\"12\"",
    };

    public static readonly Parameter ExpiresIn = new(
        Place.Header, StoreHeaders.ExpiresIn, ValueForms.Duration,
        "The key's remaining TTL. Absent if the key never expires.")
    {
        Example = "599980ms",
    };

    public static readonly Parameter AcceptRanges = new(
        Place.Header, "Accept-Ranges", ValueForms.Text with { Words = ["bytes"] },
        "Present for large values, which support range requests.");

    public static readonly Parameter ReprDigest = new(
        Place.Header, StoreHeaders.ReprDigest, ValueForms.Text, "The SHA-256 of a whole large value (RFC 9530).");

    public static readonly Parameter ReturnedRange = new(
        Place.Header, "Content-Range", ValueForms.Text,
        "The range that is returned, and the length of the whole value.")
    {
        Example = "bytes 1000000-1999999/2000000",
    };

    public static readonly Parameter WholeLength = new(
        Place.Header, "Content-Range", ValueForms.Text, "The length of the whole value.")
    {
        Example = "bytes */2000000",
    };

    public static readonly Parameter RetryAfter = new(
        Place.Header, "Retry-After", ValueForms.Integer with { Minimum = 1 },
        "The number of seconds to wait before retrying.");

    public static readonly Parameter AcceptEncoding = new(
        Place.Header, "Accept-Encoding", ValueForms.Text with { Words = ["identity"] },
        "The accepted content encodings.");

    public static readonly Parameter NoBuffering = new(
        Place.Header, StoreHeaders.XAccelBuffering, ValueForms.Text with { Words = ["no"] },
        "Tells proxies not to buffer the response.");

    public static readonly Parameter ExportLocation = new(
        Place.Header, "Location", ValueForms.Text, "The URL of the export on that node.");

    public static readonly Parameter OperationLocation = new(
        Place.Header, "Location", ValueForms.Text, "The URL of the operation's status, relative to the request's URL.");

    public static readonly Parameter ConsoleLocation = new(
        Place.Header, "Location", ValueForms.Text, "The console's page.");

    public static readonly Parameter FileTag = new(Place.Header, "ETag", ValueForms.Text, "Changes with the file.");

    public static readonly Parameter PagePolicy = new(
        Place.Header, "Content-Security-Policy", ValueForms.Text, "Allows the page to run only its own scripts.");
}

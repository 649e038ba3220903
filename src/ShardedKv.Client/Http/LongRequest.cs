namespace ShardedKv.Client.Http;

/// <summary>A request whose body or response is streamed. It can take any time while bytes keep moving.</summary>
/// <param name="Target">Path and query, escaped.</param>
internal sealed record LongRequest(HttpMethod Method, string Target)
{
    /// <summary>Makes the body, which calls its argument whenever a part has been sent. Null if there is none.
    /// </summary>
    public Func<Action, HttpContent>? Body { get; init; }

    /// <summary>The name of a header that is sent with the value 1, or null.</summary>
    public string? Flag { get; init; }

    /// <summary>A successful response of another type does not come from the store.</summary>
    public string[] MediaTypes { get; init; } = ["application/octet-stream"];

    public TimeSpan SilenceMax { get; init; } = NodeHttp.SilenceMax;
}

namespace ShardedKv.Backups.Targets;

/// <summary>A URL like <c>s3://bucket/prefix?endpoint=https://host&amp;region=eu-west-1</c>.</summary>
/// <param name="Prefix">Empty, or ending with a slash.</param>
/// <param name="Endpoint">Null for Amazon's own service.</param>
/// <param name="Region">Null leaves it to the environment.</param>
internal sealed record S3Address(string Bucket, string Prefix, Uri? Endpoint, string? Region)
{
    /// <summary>Amazon's directory buckets, whose names have this suffix, refuse the header Content-MD5.</summary>
    public bool TakesMd5 { get; } = !Bucket.EndsWith("--x-s3", StringComparison.Ordinal);

    /// <exception cref="BackupTargetException">It is no such URL. The message does not repeat it, because it may have a
    /// secret.</exception>
    public static S3Address Parse(string address)
    {
        if (!Uri.TryCreate(address, UriKind.Absolute, out var url)
            || url is not { Scheme: "s3", Host.Length: > 0, UserInfo: "", Fragment: "", IsDefaultPort: true })
        {
            throw Invalid("use a directory, or a URL like s3://bucket/prefix?endpoint=https://host");
        }

        var prefix = Uri.UnescapeDataString(url.AbsolutePath).Trim('/');
        var location = new S3Address(url.Host, prefix.Length == 0 ? "" : prefix + "/", null, null);
        foreach (var option in url.Query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            location = option.Split('=', 2).Select(Uri.UnescapeDataString).ToArray() switch
            {
                ["region", { Length: > 0 } region] => location with { Region = region },
                ["endpoint", var endpoint] => location with { Endpoint = EndpointOf(endpoint) },
                _ => throw Invalid("the only options of an S3 URL are endpoint=URL and region=NAME"),
            };
        }

        return location;
    }

    public override string ToString() => $"s3://{Bucket}/{Prefix}".TrimEnd('/');

    private static Uri EndpointOf(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "" }
            ? url
            : throw Invalid("the endpoint must be a URL like https://host:port");

    private static BackupTargetException Invalid(string advice) => new(
        $"the target is not valid: {advice}. Credentials belong in the environment, such as AWS_ACCESS_KEY_ID");
}

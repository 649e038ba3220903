namespace ShardedKv.Client.Logins;

/// <summary>Checks tokens early, because the exception for an invalid header would quote the secret.</summary>
internal static class BearerToken
{
    public const string Rule = "A token must be one word of visible ASCII characters.";

    /// <returns>The token without white space around it, or null if it breaks the <see cref="Rule"/>.</returns>
    public static string? Parse(string? text) =>
        text?.Trim() is { Length: > 0 } token && !token.AsSpan().ContainsAnyExceptInRange('!', '~') ? token : null;
}

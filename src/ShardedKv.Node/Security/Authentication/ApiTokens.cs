using ShardedKv.Core.Security;
using ShardedKv.Http.Json;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Security.Authentication;

/// <summary>Issues and checks API tokens, which have the form <c>skv_ID_SECRET</c>.</summary>
internal static class ApiTokens
{
    public const string Prefix = "skv_";

    private const int DescriptionCharactersMax = 100;
    private const long LifetimeMsDefault = 90 * TimeSpan.MillisecondsPerDay;
    private const long LifetimeMsMax = 3_653 * TimeSpan.MillisecondsPerDay;

    /// <exception cref="RefusalException">The request is not valid.</exception>
    public static (ApiToken Stored, string Secret) Issue(ApiTokenRequestDocument request, DateTimeOffset now)
    {
        if (request.ExpiresAfterMs is < 1 or > LifetimeMsMax)
        {
            throw RefusalException.Malformed("A token's lifetime must be from one millisecond to ten years.");
        }

        var description = request.Description is { Length: > 0 } text
            ? AccessInput.Text(text, "description", DescriptionCharactersMax)
            : null;
        var id = Secrets.NewId();
        var secret = $"{Prefix}{id}_{Secrets.NewSecret()}";
        var lifetimeMs = request.ExpiresAfterMs ?? LifetimeMsDefault;
        var expires = DateTimeOffset.FromUnixTimeMilliseconds(now.ToUnixTimeMilliseconds() + lifetimeMs);
        var token = new ApiToken(id, request.User, Secrets.HashOf(secret), expires, description);
        return (token with { Lifetime = TimeSpan.FromMilliseconds(lifetimeMs) }, secret);
    }

    /// <returns>Null if the cluster has no such token.</returns>
    public static Credential? Check(string token, AccessDirectory directory) =>
        token.Length > Prefix.Length + Secrets.IdCharacters
        && directory.FindToken(token.Substring(Prefix.Length, Secrets.IdCharacters)) is { } stored
        && Secrets.Matches(token, stored.Hash)
            ? new Credential(LoginMethod.Token, stored.User, stored.Expires) { Id = stored.Id }
            : null;
}

using System.Text.Json;
using ShardedKv.Core.Security;

namespace ShardedKv.Node.Security.Authentication;

/// <summary>Reads the claims of a provider's JWT.</summary>
internal static class ProviderClaims
{
    /// <summary>Spaces separate the values of <c>scope</c> (RFC 9068 §2.2.3) and of Entra's <c>scp</c>, whereas the
    /// name of any other group can contain spaces. The whole text counts too, because a role can be mapped to it.
    /// </summary>
    public static string[] GroupsOf(JsonElement claims, string name)
    {
        var texts = TextsOf(claims, name);
        return name is "scope" or "scp"
            ? [.. texts.Union(texts.SelectMany(text => text.Split(' ', StringSplitOptions.RemoveEmptyEntries)))]
            : texts;
    }

    /// <param name="name">A claim, or a path of nested claims with dots between them. Each of their names can have
    /// dots too, as a URL or the ID of a Keycloak client does, so the whole name is tried first, and then each dot.
    /// </param>
    public static string[] TextsOf(JsonElement claims, string name)
    {
        if (claims.ValueKind != JsonValueKind.Object)
        {
            return [];
        }

        if (claims.TryGetProperty(name, out var claim))
        {
            JsonElement[] items = claim.ValueKind == JsonValueKind.Array ? [.. claim.EnumerateArray()] : [claim];
            return [.. items.Where(item => item.ValueKind == JsonValueKind.String).Select(item => item.GetString()!)];
        }

        for (var dot = name.IndexOf('.', StringComparison.Ordinal); dot >= 0; dot = name.IndexOf('.', dot + 1))
        {
            if (claims.TryGetProperty(name.AsSpan(0, dot), out var inner)
                && TextsOf(inner, name[(dot + 1)..]) is [_, ..] texts)
            {
                return texts;
            }
        }

        return [];
    }

    /// <returns>Why a correctly signed token must not be used as a bearer token here; null if it may.</returns>
    public static string? FaultOf(JsonElement claims, IdentityProvider provider)
    {
        // RFC 7800: whoever sends such a token must also prove that they have its key.
        if (claims.TryGetProperty("cnf", out var binding) && binding.ValueKind != JsonValueKind.Null)
        {
            return "The JWT is bound to a key (`cnf`), which the store cannot check. Send a bearer token.";
        }

        return IsIdToken(claims) && !IsMeantForTheStore(claims, provider)
            ? "The JWT is an ID token that was issued to another client, or has no groups. Send the access token."
            : null;
    }

    /// <summary>These are the labels of Keycloak and Cognito. A <c>nonce</c> or an <c>at_hash</c> proves nothing,
    /// because some providers put them into access tokens too.</summary>
    private static bool IsIdToken(JsonElement claims) =>
        TextsOf(claims, "typ") is ["ID"] || TextsOf(claims, "token_use") is ["id"];

    /// <summary>An administrator can register the store as a client and have the groups put into its ID tokens. With
    /// some providers, no other JWT has an audience.</summary>
    private static bool IsMeantForTheStore(JsonElement claims, IdentityProvider provider) =>
        TextsOf(claims, "azp").All(client => client == provider.Audience)
        && TextsOf(claims, provider.GroupsClaim).Length > 0;
}

using ShardedKv.Core.Security;
using ShardedKv.Http.Json;

namespace ShardedKv.Node.Security.Identities;

/// <summary>Decides changes to the OpenID Connect provider.</summary>
internal static class ProviderChanges
{
    private const int TextCharactersMax = 512;

    /// <param name="stamp">A new random text.</param>
    /// <exception cref="RefusalException">The document is not valid, or names an unknown role.</exception>
    public static AccessState Set(AccessState state, ProviderDocument document, string stamp)
    {
        if (!IdentityProvider.IsIssuer(document.Issuer))
        {
            throw RefusalException.Malformed(
                "`issuer` must be an https URL without a query. Only a provider on loopback may use http.");
        }

        var groups = AccessInput.Items(document.Groups).Select(group =>
            new GroupRole(Text(group.Group, "group"), RoleChanges.Existing(state, group.Role).Name));
        var provider = new IdentityProvider(
            stamp,
            Text(document.Issuer, "issuer"),
            Text(document.Audience, "audience"),
            Text(document.UserClaim ?? "sub", "userClaim"),
            Text(document.GroupsClaim ?? "groups", "groupsClaim"),
            [.. groups.Distinct()]);
        return state with { Provider = provider.Replacing(state.Provider, stamp) };
    }

    private static string Text(string text, string member) => AccessInput.Text(text, member, TextCharactersMax);
}

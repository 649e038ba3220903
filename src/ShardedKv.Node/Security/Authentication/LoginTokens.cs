using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using ShardedKv.Core.Security;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Security.Authentication;

/// <summary>Issues and checks the tokens of sessions: JWTs that are signed with the cluster's key.</summary>
/// <remarks>A login stores nothing, so it works while the meta group has no leader.</remarks>
internal static class LoginTokens
{
    /// <summary>Tells these tokens from a provider's, and lets secret scanners find them.</summary>
    public const string Prefix = "skvs_";

    private const string Issuer = "sharded-kv";
    private const string StampClaim = "stamp";

    private static readonly JsonWebTokenHandler Handler = new() { SetDefaultTimesOnTokenCreation = false };

    public static string Issue(AccessState state, User user, DateTimeOffset expires) =>
        Prefix + Handler.CreateToken(new SecurityTokenDescriptor
        {
            Issuer = Issuer,
            Audience = Issuer,
            Expires = expires.UtcDateTime,
            Claims = new Dictionary<string, object>
            {
                [JwtRegisteredClaimNames.Sub] = user.Name,
                [JwtRegisteredClaimNames.Jti] = Secrets.NewId(),
                [StampClaim] = user.Stamp,
            },
            SigningCredentials = new(new SymmetricSecurityKey(state.SigningKey), SecurityAlgorithms.HmacSha256),
        });

    /// <returns>Null if this cluster has not issued the token.</returns>
    public static async Task<Credential?> CheckAsync(string token, AccessState state)
    {
        if (state.SigningKey.Length == 0)
        {
            return null;
        }

        var rules = new TokenValidationParameters
        {
            ValidIssuer = Issuer,
            ValidAudience = Issuer,
            ValidAlgorithms = [SecurityAlgorithms.HmacSha256],
            IssuerSigningKey = new SymmetricSecurityKey(state.SigningKey),
        };
        var result = await Handler.ValidateTokenAsync(token[Prefix.Length..], rules).ConfigureAwait(false);
        return result is { IsValid: true, SecurityToken: JsonWebToken jwt }
            ? new Credential(LoginMethod.Session, jwt.Subject, jwt.ValidTo)
            {
                Id = jwt.Id,
                Stamp = jwt.GetPayloadValue<string>(StampClaim),
            }
            : null;
    }
}

using Microsoft.AspNetCore.Identity;
using Microsoft.Extensions.Options;

namespace ShardedKv.Node.Security.Authentication;

/// <summary>ASP.NET Core Identity's salted PBKDF2 with HMAC-SHA512. Each call takes about a tenth of a second.
/// </summary>
internal static class PasswordHashes
{
    private const int Iterations = 210_000;

    private static readonly PasswordHasher<string> Hasher =
        new(Options.Create(new PasswordHasherOptions { IterationCount = Iterations }));

    public static string Create(string password) => Hasher.HashPassword("", password);

    /// <param name="hash">Null if there is no such user. That takes as long, so that the time reveals nothing.</param>
    public static bool Verify(string? hash, string password)
    {
        if (hash is null)
        {
            Create(password);
            return false;
        }

        return Hasher.VerifyHashedPassword("", hash, password) != PasswordVerificationResult.Failed;
    }
}

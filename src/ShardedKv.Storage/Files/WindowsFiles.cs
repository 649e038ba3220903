using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;

namespace ShardedKv.Storage.Files;

/// <summary>Creates files and directories with access rules of their own. Outside a user's profile, the rules that they
/// would inherit usually let every user of the machine read them.</summary>
[SupportedOSPlatform("windows")]
internal static class WindowsFiles
{
    /// <summary>Everything that is created in it inherits its rules.</summary>
    public static DirectoryInfo CreatePrivateDirectory(string path) =>
        Private<DirectorySecurity>(InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit)
            .CreateDirectory(path);

    /// <summary>Opens a file for writing. A file that exists keeps its rules.</summary>
    public static FileStream OpenPrivate(string path, FileMode mode) =>
        Open(path, mode, Private<FileSecurity>(InheritanceFlags.None));

    /// <summary>Creates a file with the rules of the one that it is going to replace.</summary>
    public static FileStream CreateLike(string path, string original) =>
        Open(path, FileMode.CreateNew, new FileInfo(original).GetAccessControl(AccessControlSections.Access));

    private static FileStream Open(string path, FileMode mode, FileSecurity rules)
    {
        // The stream that this returns does not know its file's name, so the file is opened once more.
        new FileInfo(path).Create(mode, FileSystemRights.Write, FileShare.None, 1, FileOptions.None, rules).Dispose();
        return Patiently.Open(() => new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.None, 0));
    }

    /// <summary>Admits this user, the system and the administrators, as a user's profile does.</summary>
    private static T Private<T>(InheritanceFlags inheritance)
        where T : FileSystemSecurity, new()
    {
        using var identity = WindowsIdentity.GetCurrent();
        SecurityIdentifier[] admitted =
        [
            identity.User!,
            new(WellKnownSidType.LocalSystemSid, null),
            new(WellKnownSidType.BuiltinAdministratorsSid, null),
        ];
        var rules = new T();
        rules.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        foreach (var account in admitted)
        {
            rules.AddAccessRule(new FileSystemAccessRule(
                account, FileSystemRights.FullControl, inheritance, PropagationFlags.None, AccessControlType.Allow));
        }

        return rules;
    }
}

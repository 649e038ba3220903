using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Emit;
using System.Text.Json.Serialization;

namespace ShardedKv.Core.Values;

/// <summary>A field that holds some of an object's data.</summary>
/// <param name="Property">The property that shows the field, if there is one.</param>
/// <param name="IsDirect">Whether that property, if any, returns the field as it is.</param>
/// <param name="IsIgnored">Whether an attribute says that it need not come back.</param>
internal sealed record StateField(FieldInfo Field, PropertyInfo? Property, bool IsDirect, bool IsIgnored)
{
    public MemberInfo Member => (MemberInfo?)Property ?? Field;

    /// <summary>The name in the source code, also for a field that the compiler has named.</summary>
    public string Name => Member.Name.Split('>')[0].TrimStart('<');

    public bool IsPublic => Field.IsPublic || Property?.GetMethod?.IsPublic == true;

    public bool IsCollection =>
        Field.FieldType != typeof(string) && Field.FieldType.IsAssignableTo(typeof(IEnumerable));

    /// <summary>Whether it is a public field or an auto-property, as classes that only carry data have them.</summary>
    public bool IsAutomatic => Field.IsPublic || Field.Name.EndsWith(">k__BackingField", StringComparison.Ordinal);
}

/// <summary>Finds the fields that hold a type's data. Caches, delegates, locks, clocks and loggers do not.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = TrimmedMembers)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = TrimmedMembers)]
internal static class TypeState
{
    public const string TrimmedMembers = "A member that trimming has removed holds no data.";

    public const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, StateField[]> Known = new();

    public static StateField[] Of(Type type) => Known.GetOrAdd(
        type, static type => [.. DeclaredBy(type), .. type.BaseType is { } parent ? Of(parent) : []]);

    /// <summary>Whether every field of a type holds data that has to come back.</summary>
    public static bool HasOnlyData(Type? type) => type is null
        || (type.GetFields(Declared).Length == DeclaredBy(type).Count(field => !field.IsIgnored)
            && HasOnlyData(type.BaseType));

    /// <summary>Such as <c>List&lt;Line&gt;</c>.</summary>
    public static string NameOf(Type type) => type.GenericTypeArguments is []
        ? type.Name
        : $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(NameOf))}>";

    public static void Forget() => Known.Clear();

    public static bool IsOfDotNet(Type type) => type.Namespace?.Split('.')[0] == "System";

    public static bool IsUnchecked(Type type) => type.IsDefined(typeof(KvUncheckedAttribute), inherit: true);

    /// <summary>Whether two names differ only as those of a parameter, its field and its property do.</summary>
    public static bool AreNamesakes(string? one, string other) =>
        one is not null && Bare(one).Equals(Bare(other), StringComparison.OrdinalIgnoreCase);

    private static string Bare(string name) =>
        (name.StartsWith("m_", StringComparison.Ordinal) ? name[2..] : name).Split('>')[0].Trim('<', '_');

    private static IEnumerable<StateField> DeclaredBy(Type type)
    {
        var properties = Array.FindAll(
            type.GetProperties(Declared), one => one.GetMethod?.GetParameters() is [] && !one.PropertyType.IsByRefLike);
        foreach (var field in type.GetFields(Declared).Where(one => CanHoldData(one.FieldType)))
        {
            // A namesake may compute something from a field that another property shows as it is.
            var property = field.IsPublic ? null : properties
                .Where(one => AreNamesakes(one.Name, field.Name) || (one.GetMethod!.IsPublic && Returns(one, field)))
                .MaxBy(one => (Returns(one, field), one.CanWrite, AreNamesakes(one.Name, field.Name)));
            if (IsOfDotNet(type))
            {
                // Some getters of .NET's own types throw.
                yield return new(field, property, IsDirect: true, IsIgnored: false);
            }
            else if (field.IsPublic || property?.SetMethod is not null || !IsCache(field))
            {
                var isDirect = property is null || Returns(property, field);
                yield return new(field, property, isDirect, IsIgnored(field) || IsIgnored(property));
            }
        }
    }

    private static bool CanHoldData(Type type) => !type.IsAssignableTo(typeof(Delegate)) && !type.IsPointer
        && type.Namespace != "System.Threading"
        && type.Name is not ("Lazy`1" or "TimeProvider" or "IServiceProvider" or "ILogger" or "ILogger`1"
            or "ILoggingAdapter");

    /// <summary>Whether a getter returns a field as it is. It may throw instead, as a failed result's value does.
    /// </summary>
    private static bool Returns(PropertyInfo property, FieldInfo field)
    {
        // A debug build passes the result through a variable, and jumps to the return.
        var code = MethodCode.Of(property.GetMethod);
        var load = code.FindLastIndex(step => step.Code == OpCodes.Ldfld && step.Member == field);
        return load > 0 && code[load - 1].Argument == 0
            && (load == 1 || code.Exists(step => step.Code == OpCodes.Throw))
            && code.Count(step => step.Code == OpCodes.Ret) == 1
            && code.Skip(load + 1).TakeWhile(step => step.Code != OpCodes.Ret).All(IsReturn);

        static bool IsReturn(Instruction step) => step.Code.Name!.Split('.')[0] is "stloc" or "ldloc" or "br";
    }

    /// <summary>A cache has that name, or a getter or a similar method fills it from other members when it is empty.
    /// </summary>
    private static bool IsCache(FieldInfo field)
    {
        var owner = field.DeclaringType!;
        return (field.Name[0] != '<' && field.Name.Contains("cache", StringComparison.OrdinalIgnoreCase))
            || (!field.IsInitOnly && owner.GetMethods(Declared).Any(FillsIt));

        bool FillsIt(MethodInfo method)
        {
            if (!MayBeQuery(method))
            {
                return false;
            }

            var code = MethodCode.Of(method);
            var write = code.FindIndex(step => step.Member == field && step.Code == OpCodes.Stfld);
            var isLazy = write >= 0
                ? code.Take(write).Any(step => step.Code.FlowControl == FlowControl.Cond_Branch)
                : code.Exists(step => step.Member == field && step.Code == OpCodes.Ldflda)
                    && code.Exists(step => step.Member?.Name is "EnsureInitialized" or "CompareExchange");
            return isLazy && code.Exists(step => step.Member != field && UsesOwner(step.Member));
        }

        // A command such as TryClose() also tests and then writes, but it returns no value of the field's kind.
        bool MayBeQuery(MethodInfo method) => method.GetParameters() is [] && (method.IsSpecialName
            || method.Name is nameof(GetHashCode) or nameof(ToString)
            || (method.ReturnType != typeof(bool) && method.ReturnType != typeof(void)
                && method.ReturnType.IsAssignableFrom(Nullable.GetUnderlyingType(field.FieldType) ?? field.FieldType)));

        bool UsesOwner(MemberInfo? member) => member switch
        {
            FieldInfo { IsStatic: false } or MethodInfo { IsStatic: false } when IsOwner(member.DeclaringType!) => true,
            MethodBase method => method.GetParameters().Any(parameter => IsOwner(parameter.ParameterType)),
            _ => false,
        };

        bool IsOwner(Type type) => type.IsAssignableFrom(owner) && !IsOfDotNet(type);
    }

    /// <summary>Each serializer has its own attribute for leaving a member out, and most have "Ignore" in its name.
    /// </summary>
    private static bool IsIgnored(MemberInfo? member) => member is not null && Array.Exists(
        member.GetCustomAttributes(inherit: false),
        attribute => attribute switch
        {
            JsonIgnoreAttribute json => json.Condition == JsonIgnoreCondition.Always,
            KvUncheckedAttribute or NonSerializedAttribute => true,
            _ => attribute.GetType().Name.Contains("Ignore", StringComparison.Ordinal),
        });
}

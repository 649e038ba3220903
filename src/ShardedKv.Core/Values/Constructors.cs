using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;

namespace ShardedKv.Core.Values;

/// <summary>How objects are created when they are read, and what their constructors do then.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2067", Justification = TypeState.TrimmedMembers)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = TypeState.TrimmedMembers)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = TypeState.TrimmedMembers)]
internal static class Constructors
{
    /// <summary>Code that lies deeper below a constructor is taken to vary.</summary>
    private const int CallDepthMax = 4;

    public static bool CanCreate(JsonTypeInfo info) => info.CreateObject is not null
        || (info.ConstructorAttributeProvider is ConstructorInfo constructor && constructor.GetParameters().Length
            == info.Properties.Count(property => property.AssociatedParameter is { IsMemberInitializer: false }));

    /// <summary>Creates objects of a class that has no constructor which System.Text.Json would use.</summary>
    /// <returns>Null if there is no safe way.</returns>
    public static Func<object>? FactoryOf(Type type)
    {
        // A class with a fixed set of instances is compared by reference, so a copy would equal none of them.
        if (type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
                .Any(field => field.FieldType == type)
            && type.GetMethod(nameof(Equals), [typeof(object)])?.DeclaringType == typeof(object))
        {
            return null;
        }

        if (type.GetConstructor(TypeState.Declared, Type.EmptyTypes) is { } empty)
        {
            return () => empty.Invoke(null);
        }

        // A constructor that takes every field leaves no default, lock or cache that would be missing without it.
        var fields = TypeState.Of(type);
        var takesAll = TypeState.HasOnlyData(type)
            && fields.All(field => field.IsPublic && (field.IsDirect || field.IsCollection))
            && type.GetConstructors(TypeState.Declared).Any(
                constructor => fields.All(field => constructor.GetParameters().Any(
                    parameter => !parameter.IsOptional && TypeState.AreNamesakes(parameter.Name, field.Name))));
        return takesAll ? () => RuntimeHelpers.GetUninitializedObject(type) : null;
    }

    /// <summary>Whether the constructor gives a field a constant, or computes it from its arguments. The stored value
    /// would be outdated after another release has changed the constant or one of those arguments.</summary>
    /// <remarks>If this wrongly says yes, the field differs when a put reads it back, and the put is refused.</remarks>
    public static bool Computes(JsonTypeInfo info, StateField state)
    {
        var (field, owner) = (state.Field, state.Field.DeclaringType!);
        if (owner.IsValueType || !field.IsInitOnly || state.IsCollection
            || Array.FindAll(owner.GetConstructors(TypeState.Declared), one => !IsForCopies(one)) is not [var only])
        {
            return false;
        }

        var code = MethodCode.Of(only);
        var before = code.TakeWhile(step => step.Code != OpCodes.Stfld || step.Member != field).ToList();
        var value = before.AsEnumerable().Reverse().TakeWhile(step => !EndsStatement(step))
            .Where(step => step.Argument != 0).ToList();
        var usesLocals = value.Exists(step => step.Code.Name!.StartsWith("ldloc", StringComparison.Ordinal));
        var inputs = usesLocals ? before : value;
        var isComputed = inputs.Exists(step => step.Argument > 0 || step.Member?.DeclaringType == owner)
            ? value.Count > 1 && owner == info.Type && info.CreateObject is null && IsImmutable(field.FieldType)
            : PlainTypes.IsScalar(Nullable.GetUnderlyingType(field.FieldType) ?? field.FieldType);
        return before.Count < code.Count && isComputed && !Varies(inputs, CallDepthMax);

        bool IsForCopies(ConstructorInfo constructor) =>
            constructor.GetParameters() is [var original] && original.ParameterType == owner;

        bool EndsStatement(Instruction step) => step.Code == OpCodes.Stfld
            || (step.Code == OpCodes.Call && step.Member is ConstructorInfo { DeclaringType.IsValueType: false })
            || step.Member?.Name.StartsWith("set_", StringComparison.Ordinal) == true;

        static bool IsImmutable(Type type) => type.IsValueType || TypeState.IsOfDotNet(type)
            || Array.TrueForAll(TypeState.Of(type), one => one.Field.IsInitOnly && !one.IsCollection);
    }

    /// <summary>Whether code asks a clock, a source of chance or a counter.</summary>
    private static bool Varies(List<Instruction> code, int depth) => code.Exists(step => step.Member switch
    {
        FieldInfo field => field is { IsStatic: true, IsInitOnly: false, DeclaringType.Name: not "<>c" },
        MethodBase method when TypeState.IsOfDotNet(method.DeclaringType!) =>
            method.Name is "get_Now" or "get_UtcNow" or "get_Today" or "NewGuid" or "CreateVersion7"
            || method.DeclaringType!.Name is "Random" or "RandomNumberGenerator" or "TimeProvider" or "Stopwatch"
                or "Environment",
        MethodBase method => depth == 0 || method.IsAbstract || Varies(MethodCode.Of(method), depth - 1),
        _ => false,
    });

    /// <summary>Whether a constructor or a setter puts each argument into the field of its name, or hands it to another
    /// such method, and does nothing else with the object. It may give other fields their first values.</summary>
    public static bool OnlyStoresArguments(MethodBase? method)
    {
        if (method is null || method.DeclaringType == typeof(object))
        {
            return method is not null;
        }

        var (names, code) = (NamesOfArguments(method), MethodCode.Of(method));
        var (loaded, stored) = (new List<string>(), new HashSet<string>());
        foreach (var step in code)
        {
            var isOwn = step.Member?.DeclaringType?.IsAssignableFrom(method.DeclaringType) == true;
            if (step.Argument is { } argument && step.Code.StackBehaviourPush == StackBehaviour.Push1)
            {
                loaded.AddRange(argument == 0 ? [] : [names[argument - 1]]);
            }
            else if (step.Code == OpCodes.Stfld && isOwn && loaded.Count <= 1)
            {
                // A field of an argument's name must get that argument, and no other field may.
                if (loaded.SingleOrDefault() != names.Find(name => TypeState.AreNamesakes(name, step.Member!.Name)))
                {
                    return false;
                }

                stored.UnionWith(loaded);
                loaded.Clear();
            }
            else if (step.Code == OpCodes.Call && isOwn && step.Member is MethodBase { IsStatic: false } called)
            {
                var wanted = NamesOfArguments(called);
                if (loaded.Count != wanted.Count || !loaded.Zip(wanted, TypeState.AreNamesakes).All(same => same)
                    || !OnlyStoresArguments(called))
                {
                    return false;
                }

                stored.UnionWith(loaded);
                loaded.Clear();
            }
            else if (loaded.Count > 0 || step.Argument is not null || (isOwn && step.Code != OpCodes.Ldsfld)
                || step.Code.FlowControl is FlowControl.Cond_Branch or FlowControl.Throw)
            {
                return false;
            }
        }

        return code.Count > 0 && stored.Count == names.Count;
    }

    /// <summary>A setter's argument counts as having the name of its property.</summary>
    private static List<string> NamesOfArguments(MethodBase method) =>
        method.Name.StartsWith("set_", StringComparison.Ordinal)
            ? [method.Name["set_".Length..]]
            : [.. method.GetParameters().Select(parameter => parameter.Name ?? "")];
}

package io.lissom.engines;

import static org.objectweb.asm.Opcodes.ACC_ABSTRACT;
import static org.objectweb.asm.Opcodes.ACC_FINAL;
import static org.objectweb.asm.Opcodes.ACC_INTERFACE;
import static org.objectweb.asm.Opcodes.ACC_PROTECTED;
import static org.objectweb.asm.Opcodes.ACC_PUBLIC;
import static org.objectweb.asm.Opcodes.ACC_STATIC;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.commons.ClassRemapper;
import org.objectweb.asm.commons.Remapper;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.InvokeDynamicInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;
import org.objectweb.asm.tree.TypeInsnNode;

/**
 * Checks that every reference to org.rocksdb in an engine's jars links against our jar. The JVM
 * links a call only when it first runs, so tests alone miss those on rare paths.
 *
 * <p>The arguments are our jar and a class path with the engine's jars.
 */
public final class LinkCheck {
  private static final String PACKAGE = "org/rocksdb/";

  private final Map<String, ClassNode> classes = new HashMap<>();
  private final Set<String> references = new HashSet<>();
  private final Map<String, String> userByProblem = new TreeMap<>();

  /** The class of the engine that is being checked. */
  private ClassNode user;

  private LinkCheck() {}

  /** Prints what does not link, and exits with 1 if there is any such reference, or none at all. */
  public static void main(String[] args) throws IOException {
    LinkCheck check = new LinkCheck();
    check.read(args[0], true);
    List<ClassNode> users = new ArrayList<>();
    for (String jar : args[1].split(File.pathSeparator)) {
      users.addAll(check.read(jar, false));
    }
    users.forEach(check::checkUser);
    check.userByProblem.forEach((problem, by) -> System.out.println(problem + ", used by " + by));
    System.out.printf(
        "%d classes use %d names of org.rocksdb, of which %d do not link.%n",
        users.size(), check.references.size(), check.userByProblem.size());
    System.exit(check.userByProblem.isEmpty() && !check.references.isEmpty() ? 0 : 1);
  }

  /** Reads the classes that mention the package, either those inside it or those outside. */
  private List<ClassNode> read(String jar, boolean inside) throws IOException {
    List<ClassNode> found = new ArrayList<>();
    try (ZipFile zip = new ZipFile(jar)) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        if (entry.getName().endsWith(".class") && entry.getName().startsWith(PACKAGE) == inside) {
          byte[] bytes = zip.getInputStream(entry).readAllBytes();
          if (new String(bytes, StandardCharsets.ISO_8859_1).contains(PACKAGE)) {
            found.add(remember(new ClassReader(bytes)));
          }
        }
      }
    }
    return found;
  }

  private ClassNode remember(ClassReader reader) {
    ClassNode type = new ClassNode();
    reader.accept(type, ClassReader.SKIP_DEBUG);
    classes.put(type.name, type);
    return type;
  }

  private void checkUser(ClassNode type) {
    user = type;
    Remapper eachClassName =
        new Remapper(Opcodes.ASM9) {
          @Override
          public String map(String name) {
            if (name.startsWith(PACKAGE)) {
              require(classes.containsKey(name), name, "is missing");
            }
            return name;
          }
        };
    user.accept(new ClassRemapper(new ClassNode(), eachClassName));
    checkClass(user.superName, ACC_FINAL | ACC_INTERFACE, 0, "cannot be extended");
    user.interfaces.forEach(name -> checkKind(name, true));
    for (ClassNode ancestor : ancestry(user.name)) {
      if (ancestor.name.startsWith(PACKAGE)) {
        ancestor.methods.forEach(method -> checkInherited(ancestor, method));
      }
    }
    user.methods.forEach(method -> method.instructions.forEach(this::checkInstruction));
  }

  private void checkInherited(ClassNode ancestor, MethodNode method) {
    String member = method.name + method.desc;
    String name = ancestor.name + "." + member;
    if (has(method.access, ACC_PUBLIC | ACC_PROTECTED) && members(user).containsKey(member)) {
      require(!has(method.access, ACC_FINAL), name, "cannot be overridden");
    } else if (has(method.access, ACC_ABSTRACT) && !has(user.access, ACC_ABSTRACT)) {
      require(!has(resolve(user.name, member), ACC_ABSTRACT), name, "is not implemented");
    }
  }

  private void checkInstruction(AbstractInsnNode instruction) {
    int opcode = instruction.getOpcode();
    if (instruction instanceof MethodInsnNode call) {
      checkKind(call.owner, call.itf);
      checkMember(call.owner, call.name + call.desc, opcode == Opcodes.INVOKESTATIC);
    } else if (instruction instanceof FieldInsnNode field) {
      boolean isStatic = opcode == Opcodes.GETSTATIC || opcode == Opcodes.PUTSTATIC;
      checkMember(field.owner, field.name + ":" + field.desc, isStatic);
    } else if (instruction instanceof TypeInsnNode type && opcode == Opcodes.NEW) {
      checkClass(type.desc, ACC_ABSTRACT, 0, "is abstract");
    } else if (instruction instanceof InvokeDynamicInsnNode lambda) {
      for (Object argument : lambda.bsmArgs) {
        if (argument instanceof Handle call && call.getTag() >= Opcodes.H_INVOKEVIRTUAL) {
          checkKind(call.getOwner(), call.isInterface());
          boolean isStatic = call.getTag() == Opcodes.H_INVOKESTATIC;
          checkMember(call.getOwner(), call.getName() + call.getDesc(), isStatic);
        }
      }
    }
  }

  private void checkKind(String name, boolean isInterface) {
    String problem = isInterface ? "is not an interface" : "is an interface";
    checkClass(name, ACC_INTERFACE, isInterface ? ACC_INTERFACE : 0, problem);
  }

  private void checkClass(String name, int mask, int expected, String problem) {
    if (classes.containsKey(name) && name.startsWith(PACKAGE)) {
      require((classes.get(name).access & mask) == expected, name, problem);
    }
  }

  /** The owner may also be a class of the engine that inherits the member from ours. */
  private void checkMember(String owner, String member, boolean isStatic) {
    if (ancestry(owner).stream().noneMatch(type -> type.name.startsWith(PACKAGE))
        || !owner.startsWith(PACKAGE) && members(find(owner)).containsKey(member)) {
      return;
    }
    checkClass(owner, ACC_PUBLIC, ACC_PUBLIC, "is not public");
    String name = owner + "." + member;
    Integer access = resolve(owner, member);
    require(access != null, name, "is missing");
    if (access != null) {
      int visible = ACC_PUBLIC | (ancestry(user.name).contains(find(owner)) ? ACC_PROTECTED : 0);
      require(has(access, visible), name, "is not accessible");
      require(has(access, ACC_STATIC) == isStatic, name, isStatic ? "is not static" : "is static");
    }
  }

  /** Returns the modifiers of a member that a class declares or inherits, or null. */
  private Integer resolve(String owner, String member) {
    for (ClassNode type : ancestry(owner)) {
      Integer access = members(type).get(member);
      if (access != null || member.startsWith("<init>")) {
        return access;
      }
    }
    return null;
  }

  /** Returns a class, its superclasses and then their interfaces, as far as they are known. */
  private List<ClassNode> ancestry(String name) {
    List<ClassNode> all = new ArrayList<>();
    ClassNode type = name == null ? null : find(name);
    if (type != null) {
      all.add(type);
      all.addAll(ancestry(type.superName));
      type.interfaces.forEach(each -> all.addAll(ancestry(each)));
    }
    return all;
  }

  private ClassNode find(String name) {
    try {
      boolean unread = name.startsWith("java/") && !classes.containsKey(name);
      return unread ? remember(new ClassReader(name)) : classes.get(name);
    } catch (IOException e) {
      throw new UncheckedIOException(name, e);
    }
  }

  private static Map<String, Integer> members(ClassNode type) {
    Map<String, Integer> modifiers = new HashMap<>();
    type.methods.forEach(method -> modifiers.put(method.name + method.desc, method.access));
    type.fields.forEach(field -> modifiers.put(field.name + ":" + field.desc, field.access));
    return modifiers;
  }

  private static boolean has(int access, int anyOf) {
    return (access & anyOf) != 0;
  }

  private void require(boolean links, String name, String problem) {
    references.add(name);
    if (!links) {
      userByProblem.putIfAbsent(name + " " + problem, user.name);
    }
  }
}
